package jvm

import (
	"archive/zip"
	"errors"
	"io"
	"net/url"
	"os"
	"path"
	"path/filepath"
	"strconv"
	"strings"
)

// ownJarName is the jar with the application's own files. Its manifest lists the libraries.
const ownJarName = "application.jar"

// libraryPath gives each library a folder. Otherwise the Class-Path of its manifest, which the launcher ignores, could
// move another library forward.
func (j *bootJar) libraryPath(i int) string {
	return path.Join(strconv.Itoa(i), path.Base(j.libraries[i].Name))
}

// extractTo writes plain jars into the folder.
func (j *bootJar) extractTo(dir string) error {
	for i, library := range j.libraries {
		if err := createFile(filepath.Join(dir, j.libraryPath(i)), func(w io.Writer) error { return copyEntry(w, library) }); err != nil {
			return err
		}
	}
	return createFile(filepath.Join(dir, ownJarName), j.writeOwnJar)
}

// isWholeIn reports whether the folder has all files. A JVM passes over a missing library without a word.
func (j *bootJar) isWholeIn(dir string) bool {
	for i, library := range j.libraries {
		if fileSize(filepath.Join(dir, j.libraryPath(i))) != library.FileInfo().Size() {
			return false
		}
	}
	own, err := zip.OpenReader(filepath.Join(dir, ownJarName))
	return err == nil && own.Close() == nil
}

func (j *bootJar) plainManifest() jarManifest {
	urls := make([]string, len(j.libraries))
	for i := range urls {
		urls[i] = (&url.URL{Path: j.libraryPath(i)}).EscapedPath()
	}
	return j.manifest.with("Main-Class", j.manifest.get("Start-Class")).with("Class-Path", strings.Join(urls, " "))
}

// writeOwnJar keeps the entries of folders, by which Spring finds the packages that it scans.
func (j *bootJar) writeOwnJar(file io.Writer) error {
	jar := zip.NewWriter(file)
	w, err := jar.Create(manifestPath)
	if err != nil {
		return err
	}
	if _, err := io.WriteString(w, j.plainManifest().String()); err != nil {
		return err
	}
	isWritten := map[string]bool{}
	for _, f := range j.ownFiles {
		name := nameOnClassPath(f)
		if isWritten[name] {
			continue
		}
		isWritten[name] = true
		if w, err = jar.CreateHeader(&zip.FileHeader{Name: name, Method: zip.Deflate, Modified: f.Modified}); err != nil {
			return err
		}
		if err := copyEntry(w, f); err != nil {
			return err
		}
	}
	return jar.Close()
}

func createFile(name string, write func(io.Writer) error) error {
	if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
		return err
	}
	f, err := os.Create(name)
	if err != nil {
		return err
	}
	return errors.Join(write(f), f.Close())
}
