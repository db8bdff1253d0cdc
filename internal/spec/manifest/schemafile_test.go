package manifest

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/spec/sqlfile"
)

func TestALargeFileAndAnArchiveStayOnTheDisk(t *testing.T) {
	dir, large, isSeen := t.TempDir(), strings.Repeat(" ", sqlfile.PartSize), map[string]bool{}
	for text, want := range map[string]bool{"SELECT 1": false, "PGDMP\x01": true, large + "a": true, large + "b": true} {
		if err := os.WriteFile(filepath.Join(dir, "my dump"), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		got, err := readSchemaFile(Folder(dir), "my dump")
		if err != nil || isSeen[got] || (sqlfile.ReferredName(got) == "my dump") != want {
			t.Errorf("%d bytes: got %.50q, %v", len(text), got, err)
		}
		isSeen[got] = true
	}
}
