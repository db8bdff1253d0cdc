package dumpfile

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"compress/gzip"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"
)

const sql = "SELECT 1;\n"

// Go has no writers for these two packings of sql.
const (
	asBzip2 = "\x42\x5a\x68\x39\x31\x41\x59\x26\x53\x59\xbe\x37\xc6\xe5\x00\x00\x04\x5e\x00\x00\x10\x40\x00\x20\x08\x0a\x04\x0c\x00\x20\x00\x22\x06\x86\xd4\x20\xc9\x88\x42\xce\x65\xb3\xc5\xdc\x91\x4e\x14\x24\x2f\x8d\xf1\xb9\x40"
	asXZ    = "\xfd\x37\x7a\x58\x5a\x00\x00\x04\xe6\xd6\xb4\x46\x02\x00\x21\x01\x16\x00\x00\x00\x74\x2f\xe5\xa3\x01\x00\x09\x53\x45\x4c\x45\x43\x54\x20\x31\x3b\x0a\x00\x00\x00\x28\xb7\x2a\x3e\x1d\xdb\xca\x88\x00\x01\x22\x0a\x15\x1a\xe1\x67\x1f\xb6\xf3\x7d\x01\x00\x00\x00\x00\x04\x59\x5a"
)

func packed[W io.WriteCloser](t testing.TB, text string, newWriter func(io.Writer) W) string {
	t.Helper()
	var b bytes.Buffer
	w := newWriter(&b)
	if _, err := io.WriteString(w, text); errors.Join(err, w.Close()) != nil {
		t.Fatal("the text was not packed")
	}
	return b.String()
}

// archives returns a tar and a zip in which each name has sql.
func archives(t testing.TB, names ...string) (asTar, asZip string) {
	t.Helper()
	var tarBytes, zipBytes bytes.Buffer
	tarWriter, zipWriter := tar.NewWriter(&tarBytes), zip.NewWriter(&zipBytes)
	for _, name := range names {
		entry, err := zipWriter.Create(name)
		if err = errors.Join(err, tarWriter.WriteHeader(&tar.Header{Name: name, Size: int64(len(sql))})); err == nil {
			_, err = io.WriteString(io.MultiWriter(entry, tarWriter), sql)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if err := errors.Join(tarWriter.Close(), zipWriter.Close()); err != nil {
		t.Fatal(err)
	}
	return tarBytes.String(), zipBytes.String()
}

func wholeFiles(t testing.TB) map[string]string {
	asTar, asZip := archives(t, "__MACOSX/._a.sql", "a.sql")
	encoder, err := zstd.NewWriter(nil)
	if err != nil {
		t.Fatal(err)
	}
	return map[string]string{
		"gzip": packed(t, sql, gzip.NewWriter), "lz4": packed(t, sql, lz4.NewWriter), "zstd": string(encoder.EncodeAll([]byte(sql), nil)),
		"bzip2": asBzip2, "xz": asXZ, "zip": asZip, "tar.gz": packed(t, asTar, gzip.NewWriter), "gzip of Windows": packed(t, "\ufeff"+sql, gzip.NewWriter),
	}
}

func save(t *testing.T, content string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "toc.dat")
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func read(path string) (string, error) {
	file, err := Open(path)
	if err != nil {
		return "", err
	}
	text, err := io.ReadAll(io.LimitReader(file, 1<<20))
	return string(text), errors.Join(err, file.Close())
}

func TestAPackedFileIsReadUnlessItIsCutOff(t *testing.T) {
	for name, content := range wholeFiles(t) {
		if got, err := read(save(t, content)); got != sql || err != nil {
			t.Errorf("%s: got %q, %v", name, got, err)
		}
		cut := save(t, content[:len(content)*3/5])
		if _, err := read(cut); err == nil || !strings.Contains(err.Error(), "cut off") {
			t.Errorf("a part of %s: got %v", name, err)
		}
		if _, isDump := Inspect(cut); !isDump {
			t.Errorf("a part of %s would be run as a command", name)
		}
	}
}

func TestAnArchiveOfSeveralFilesIsRefused(t *testing.T) {
	asTar, asZip := archives(t, "a.sql", "b.sql")
	for _, content := range []string{asTar, asZip, "7z\xbc\xaf\x27\x1c"} {
		if _, err := read(save(t, content)); err == nil || !strings.Contains(err.Error(), "unpack it") {
			t.Errorf("got %v", err)
		}
	}
	ofPgDump, _ := archives(t, "toc.dat", "1.dat")
	if got, err := read(save(t, ofPgDump)); got != ofPgDump || err != nil {
		t.Errorf("the tar of pg_dump was changed: %v", err)
	}
}

func TestAFolderIsADumpIfItHasATableOfContents(t *testing.T) {
	for folder, want := range map[string]bool{filepath.Dir(save(t, "PGDMP")): true, t.TempDir(): false} {
		if _, isDump := Inspect(folder); isDump != want {
			t.Errorf("want %t", want)
		}
	}
}

// Any content gives text or an error, and plain text stays as it is.
func FuzzOpen(f *testing.F) {
	f.Add(sql)
	for _, content := range wholeFiles(f) {
		f.Add(content)
	}
	f.Fuzz(func(t *testing.T, content string) {
		Inspect(save(t, content))
		if got, err := read(save(t, "-- a text\n"+content)); err == nil && len(content) < 200 && got != "-- a text\n"+content {
			t.Errorf("got %q", got)
		}
		_, _ = read(save(t, content))
	})
}
