package manifest

import (
	"bytes"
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
	if err != nil || len(start) < sqlfile.PartSize && !bytes.HasPrefix(start, []byte(sqlfile.ArchiveMagic)) {
		return string(yamlfile.ToUTF8(start)), err
	}
	_, err = io.Copy(checksum, file)
	return sqlfile.Reference(name, checksum.Sum32()), err
}
