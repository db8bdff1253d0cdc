package dumpfile

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"compress/bzip2"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"strings"

	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"
	"github.com/xi2/xz"

	"github.com/outboxtest/outboxtest/internal/spec/sqlfile"
)

// packing is a way to compress or to wrap one file.
type packing struct {
	name string
	// magic stands at the offset in each such file.
	magic  string
	offset int
	// open reads from the buffered stream. Its source serves a packing that has to seek.
	open func(stream, source io.Reader) (io.Reader, error)
}

func packingOf(start []byte) (_ packing, isPacked bool) {
	if sqlfile.IsArchive(start) { // pg_restore reads its own tar
		return packing{}, false
	}
	for _, p := range []packing{
		{"gzip", "\x1f\x8b", 0, func(r, _ io.Reader) (io.Reader, error) { return gzip.NewReader(r) }},
		{"bzip2", "1AY&SY", 4, func(r, _ io.Reader) (io.Reader, error) { return bzip2.NewReader(r), nil }},
		{"xz", "\xfd7zXZ\x00", 0, func(r, _ io.Reader) (io.Reader, error) { return xz.NewReader(r, 0) }},
		{"lz4", "\x04\x22\x4d\x18", 0, func(r, _ io.Reader) (io.Reader, error) { return lz4.NewReader(r), nil }},
		{"zstd", "\x28\xb5\x2f\xfd", 0, openZstd},
		{"zip", "PK\x03\x04", 0, openZip},
		{"tar", "ustar\x00", 257, openTar},
		{"tar", "ustar  \x00", 257, openTar},
		{"7z", "7z\xbc\xaf\x27\x1c", 0, refuse},
		{"rar", "Rar!\x1a\x07", 0, refuse},
	} {
		if len(start) > p.offset && bytes.HasPrefix(start[p.offset:], []byte(p.magic)) {
			return p, true
		}
	}
	return packing{}, false
}

// packingError is the error of the outermost layer that has failed.
type packingError struct{ error }

var (
	errNotOneFile  = errors.New("does not hold exactly one file; unpack it, and give the dump or its folder")
	errUnsupported = errors.New("cannot be read here; unpack it")
)

func (p packing) explain(err error) error {
	switch {
	case errors.As(err, new(packingError)):
		return err
	case errors.Is(err, errNotOneFile), errors.Is(err, errUnsupported):
		return packingError{fmt.Errorf("its packing (%s) %w", p.name, err)}
	}
	return packingError{fmt.Errorf("its packing (%s) is damaged or cut off (%w); make the file again", p.name, err)}
}

// unpackedReader names the packing in each error.
type unpackedReader struct {
	inner   io.Reader
	packing packing
}

func (r unpackedReader) Read(into []byte) (int, error) {
	n, err := r.inner.Read(into)
	if err != nil && !errors.Is(err, io.EOF) {
		err = r.packing.explain(err)
	}
	return n, err
}

func refuse(_, _ io.Reader) (io.Reader, error) { return nil, errUnsupported }

func openZstd(stream, _ io.Reader) (io.Reader, error) {
	decoder, err := zstd.NewReader(stream, zstd.WithDecoderConcurrency(1))
	if err != nil {
		return nil, err
	}
	return decoder.IOReadCloser(), nil
}

// isContent is false for a folder, and for what macOS adds to an archive.
func isContent(name string, info os.FileInfo) bool {
	isOfMacOS := strings.HasPrefix(path.Base(name), "._") || path.Base(name) == ".DS_Store"
	return info.Mode().IsRegular() && !isOfMacOS
}

func openZip(_, source io.Reader) (io.Reader, error) {
	file, isOnDisk := source.(*os.File)
	if !isOnDisk {
		return nil, errUnsupported
	}
	info, err := file.Stat()
	if err != nil {
		return nil, err
	}
	archive, err := zip.NewReader(file, info.Size())
	if err != nil {
		return nil, err
	}
	var contents []*zip.File
	for _, entry := range archive.File {
		if isContent(entry.Name, entry.FileInfo()) {
			contents = append(contents, entry)
		}
	}
	if len(contents) != 1 {
		return nil, errNotOneFile
	}
	const encryptedFlag = 1
	if contents[0].Flags&encryptedFlag != 0 {
		return nil, errUnsupported
	}
	return contents[0].Open()
}

// onlyFileOfTar fails at its end if another file follows.
type onlyFileOfTar struct{ archive *tar.Reader }

func openTar(stream, _ io.Reader) (io.Reader, error) {
	r := onlyFileOfTar{tar.NewReader(stream)}
	err := r.skipToContent()
	if errors.Is(err, io.EOF) {
		err = errNotOneFile
	}
	return r, err
}

func (r onlyFileOfTar) skipToContent() error {
	for {
		header, err := r.archive.Next()
		if err != nil || isContent(header.Name, header.FileInfo()) {
			return err
		}
	}
}

func (r onlyFileOfTar) Read(into []byte) (int, error) {
	n, err := r.archive.Read(into)
	if errors.Is(err, io.EOF) {
		if err = r.skipToContent(); err == nil {
			err = errNotOneFile
		}
	}
	return n, err
}
