// Package dumpfile opens a schema file or a dump in the form in which people keep it: plain, packed, or as the folder that
// pg_dump writes. It goes by the content, because dumps have all kinds of names.
package dumpfile

import (
	"bufio"
	"errors"
	"io"
	"os"
	"path/filepath"

	"github.com/outboxtest/outboxtest/internal/spec/sqlfile"
	"github.com/outboxtest/outboxtest/internal/spec/yamlfile"
)

// File reads what is inside a file's packing. Text comes as UTF-8.
type File struct {
	io.Reader
	// Folder is the path of a dump in pg_dump's directory format. The reader then has only its table of contents.
	Folder   string
	IsPacked bool

	closers []io.Closer
}

// Open opens a file or a folder. The caller closes it.
func Open(path string) (*File, error) {
	f := &File{}
	if info, err := os.Stat(path); err == nil && info.IsDir() {
		f.Folder, path = path, filepath.Join(path, sqlfile.ContentsName)
	}
	raw, err := os.Open(path)
	if err != nil && f.Folder != "" {
		return nil, errors.New("it is a folder, and no dump of pg_dump; list the SQL files in it")
	} else if err != nil {
		return nil, err
	}
	f.closers = append(f.closers, raw)
	if err := f.unpack(raw); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}

// unpack removes one layer after the other, as in dump.tar.gz.
func (f *File) unpack(raw io.Reader) error {
	const maxLayers, tarHeaderSize = 4, 512
	for range maxLayers {
		layer := bufio.NewReader(raw)
		start, err := layer.Peek(tarHeaderSize)
		if err != nil && !errors.Is(err, io.EOF) {
			return err
		}
		p, isPacked := packingOf(start)
		if !isPacked {
			f.Reader = yamlfile.NewUTF8Reader(layer)
			return nil
		}
		f.IsPacked = true
		inner, err := p.open(layer, raw)
		if err != nil {
			return p.explain(err)
		}
		if closer, ok := inner.(io.Closer); ok {
			f.closers = append(f.closers, closer)
		}
		raw = unpackedReader{inner, p}
	}
	return errors.New("it is packed too many times; unpack it")
}

// Close closes the file.
func (f *File) Close() (err error) {
	for _, c := range f.closers {
		err = errors.Join(err, c.Close())
	}
	return err
}

// Inspect returns what the start of a file says of its server. A file that is packed is a dump, whatever it holds. A file that cannot be
// read is none.
func Inspect(path string) (origin sqlfile.Origin, isDump bool) {
	if info, err := os.Stat(path); err != nil || !info.IsDir() && !info.Mode().IsRegular() { // a pipe would block
		return sqlfile.Origin{}, false
	}
	f, err := Open(path)
	if err != nil {
		return sqlfile.Origin{}, errors.As(err, new(packingError))
	}
	defer func() { _ = f.Close() }() // nothing was written
	head, _ := io.ReadAll(io.LimitReader(f, sqlfile.HeadSize))
	origin = sqlfile.OriginOf(head)
	return origin, f.IsPacked || origin.IsDump
}
