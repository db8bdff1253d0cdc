package manifest

import (
	"bytes"
	"errors"
	"hash/crc32"
	"io"
	"io/fs"
	"os"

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
	file, err := os.Open(yamlfile.ResolvePath(string(folder), name))
	if err != nil {
		return "", err
	}
	defer file.Close()
	checksum := crc32.NewIEEE()
	start, err := io.ReadAll(io.TeeReader(io.LimitReader(file, sqlfile.PartSize), checksum))
	if sqlfile.IsCutOff(start, endOf(file)) {
		return "", errors.New(name + " is a dump that is cut off; make it again")
	}
	if err != nil || len(start) < sqlfile.PartSize && !bytes.HasPrefix(start, []byte(sqlfile.ArchiveMagic)) {
		return string(yamlfile.ToUTF8(start)), err
	}
	_, err = io.Copy(checksum, file)
	return sqlfile.Reference(name, checksum.Sum32()), err
}

// endOf returns enough to hold the end of a dump, also if statements were appended to it.
func endOf(file *os.File) []byte {
	info, err := file.Stat()
	if err != nil {
		return nil
	}
	end, _ := io.ReadAll(io.NewSectionReader(file, max(0, info.Size()-sqlfile.PartSize), sqlfile.PartSize)) // reading the whole file reports the error
	return end
}
