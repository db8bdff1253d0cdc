package manifest

import (
	"errors"
	"hash/crc32"
	"io"
	"io/fs"

	"github.com/outboxtest/outboxtest/internal/spec/dumpfile"
	"github.com/outboxtest/outboxtest/internal/spec/sqlfile"
	"github.com/outboxtest/outboxtest/internal/spec/yamlfile"
)

// readSchemaFile returns the text of a file, or a [sqlfile.Reference] to a large file or an archive.
func readSchemaFile(dir fs.FS, name string) (string, error) {
	folder, isOnDisk := dir.(Folder)
	if !isOnDisk {
		text, err := fs.ReadFile(dir, name)
		return string(yamlfile.ToUTF8(text)), err
	}
	file, err := dumpfile.Open(yamlfile.ResolvePath(string(folder), name))
	if err != nil {
		return "", err
	}
	defer func() { _ = file.Close() }() // nothing was written
	checksum, end := crc32.NewIEEE(), &lastBytes{}
	content := io.TeeReader(file, io.MultiWriter(checksum, end))
	start, err := io.ReadAll(io.LimitReader(content, sqlfile.PartSize))
	if err == nil {
		_, err = io.Copy(io.Discard, content)
	}
	switch isArchive := sqlfile.IsArchive(start); {
	case err != nil:
		return "", err
	case !isArchive && sqlfile.IsCutOff(start, *end):
		return "", errors.New(name + " is a dump that is cut off; make it again")
	case !isArchive && len(start) < sqlfile.PartSize:
		return string(start), nil
	}
	return sqlfile.Reference(name, checksum.Sum32()), nil
}

// lastBytes keeps enough to hold the end of a dump, also if statements were appended to it.
type lastBytes []byte

func (b *lastBytes) Write(more []byte) (int, error) {
	if len(*b) > 2*sqlfile.PartSize {
		*b = append((*b)[:0], (*b)[len(*b)-sqlfile.PartSize:]...)
	}
	*b = append(*b, more...)
	return len(more), nil
}
