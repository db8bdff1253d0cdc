package postgres

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// fakePostgres is a folder with a postgres that only tells its version.
func fakePostgres(t *testing.T, dir, says string, programs ...string) {
	t.Helper()
	if err := os.MkdirAll(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	for _, name := range programs {
		if err := os.WriteFile(filepath.Join(dir, name), []byte("#!/bin/sh\necho '"+says+"'\n"), 0o755); err != nil {
			t.Fatal(err)
		}
	}
}

func TestFindBinaries(t *testing.T) {
	root := t.TempDir()
	place := func(name string) string { return filepath.Join(root, name, "bin") }
	fakePostgres(t, place("9"), "postgres (PostgreSQL) 9.6.24", "postgres", "initdb")
	fakePostgres(t, place("15"), "postgres (PostgreSQL) 15.4 (Debian)", "postgres", "initdb")
	fakePostgres(t, place("17"), "postgres (PostgreSQL) 17beta1", "postgres", "initdb")
	fakePostgres(t, place("18"), "postgres (PostgreSQL) 18.1", "postgres")
	fakePostgres(t, place("other"), "something else", "postgres", "initdb")
	if err := os.MkdirAll(place("linked"), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(filepath.Join(place("15"), "postgres"), filepath.Join(place("linked"), "postgres")); err != nil {
		t.Fatal(err)
	}
	all := []string{filepath.Join(root, "*", "bin")}
	for series, want := range map[string]int{"17": 17, "16": 15, "1": 15} {
		if got, err := findBinaries(t.Context(), place("15"), all, series); got.majorVersion != want {
			t.Errorf("for the series %s: got %+v, %v", series, got, err)
		}
	}
	for _, test := range []struct {
		name, path string
		places     []string
		dir        string
		major      int
		err        string
	}{
		{"the newest of the usual places", "", all, place("17"), 17, ""},
		{"the path before them", place("15"), all, place("15"), 15, ""},
		{"a link on the path", place("linked"), nil, place("15"), 15, ""},
		{"half an installation on the path", place("18"), all, place("17"), 17, ""},
		{"half an installation", place("18"), nil, "", 0, "no initdb"},
		{"too old", "", []string{place("9")}, "", 0, "version 13 or newer is needed"},
		{"another program", "", []string{place("other")}, "", 0, "not a PostgreSQL"},
		{"nothing", root + ":relative", []string{filepath.Join(root, "absent")}, "", 0, "no postgres on the PATH"},
	} {
		t.Run(test.name, func(t *testing.T) {
			got, err := findBinaries(t.Context(), test.path, test.places, "")
			if test.err != "" {
				if err == nil || !strings.Contains(err.Error(), test.err) {
					t.Errorf("got %v, want %q", err, test.err)
				}
				return
			}
			want, _ := filepath.EvalSymlinks(test.dir)
			if err != nil || got.dir != want || got.majorVersion != test.major {
				t.Errorf("got %+v, %v", got, err)
			}
		})
	}
}

// The library that downloads is stopped once the binaries are there: it must not
// make a cluster of its own. Here they are there from the start.
func TestFetchMakesNoCluster(t *testing.T) {
	unpacked, scratch := t.TempDir(), t.TempDir()
	t.Setenv("TMPDIR", t.TempDir())
	fakePostgres(t, filepath.Join(unpacked, "bin"), "never run", "postgres", "initdb", "pg_ctl")
	if err := download(t.TempDir(), unpacked, scratch); err != nil {
		t.Fatal(err)
	}
	left, err := filepath.Glob(filepath.Join(scratch, "*", "*"))
	if err != nil || len(left) > 0 {
		t.Errorf("it made %v, %v", left, err)
	}
	if left, err = filepath.Glob(filepath.Join(os.TempDir(), "embedded*")); err != nil || len(left) > 0 {
		t.Errorf("the library left %v, %v", left, err)
	}
	if err := os.Remove(filepath.Join(unpacked, "bin", "initdb")); err != nil {
		t.Fatal(err)
	}
	if err := download(t.TempDir(), unpacked, scratch); err == nil {
		t.Error("it found no binaries and said nothing")
	}
}
