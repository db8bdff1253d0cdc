package jvm

import (
	"archive/zip"
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"regexp"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
)

const (
	manifestPath  = "META-INF/MANIFEST.MF"
	classesFolder = "BOOT-INF/classes/"
	libraryFolder = "BOOT-INF/lib/"
	loaderFolder  = "org/springframework/boot/loader/"
	// providersPath names a class of the loader since Spring Boot 3.2. The JVM would fail to find it in an extracted jar.
	providersPath = "META-INF/services/java.nio.file.spi.FileSystemProvider"

	maxExtractedBytes = 1 << 30
	maxLibraries      = 2000
	maxReadBytes      = 16 << 20 // of a manifest or a class
)

var (
	errNoBootJar = errors.New("it is no jar of Spring Boot")

	jarLauncher    = lazyregexp.New(`^org\.springframework\.boot\.loader\.(launch\.)?JarLauncher$`)
	signatureFile  = lazyregexp.New(`(?i)^META-INF/[^/]+\.SF$`)
	loaderProvider = regexp.MustCompile(`^\s*org\.springframework\.boot\.loader\.[\w.]+\s*$`)
)

// bootJar is an executable jar of Spring Boot that can run without its launcher. A JVM archives the classes of plain jars
// far better than those of nested ones.
type bootJar struct {
	manifest jarManifest
	// ownFiles are the application's classes and resources.
	ownFiles []*zip.File
	// libraries are in the order of the class path. The launcher takes that from the jar's entries, and not from classpath.idx.
	libraries []*zip.File
}

// readBootJar returns [errNoBootJar] for another kind of jar. Any other error says why the jar must run as it is.
func readBootJar(r *zip.Reader) (*bootJar, error) {
	i := slices.IndexFunc(r.File, func(f *zip.File) bool { return f.Name == manifestPath })
	if i < 0 {
		return nil, errNoBootJar
	}
	text, err := readEntry(r.File[i])
	if err != nil {
		return nil, err
	}
	j := &bootJar{manifest: parseManifest(string(text))}
	switch launcher := j.manifest.get("Main-Class"); {
	case j.manifest.get("Start-Class") == "":
		return nil, errNoBootJar
	case !jarLauncher.MatchString(launcher):
		return nil, fmt.Errorf("its launcher is %q", launcher)
	case j.manifest.get("Class-Path") != "":
		return nil, errors.New("its manifest has a Class-Path")
	}
	if err := checkEntries(r.File); err != nil {
		return nil, err
	}
	for _, f := range r.File {
		if err := j.add(f); err != nil {
			return nil, fmt.Errorf("%q %w", f.Name, err)
		}
	}
	return j, nil
}

// checkEntries may trust the declared sizes, because package zip reads no further.
func checkEntries(files []*zip.File) error {
	var size uint64
	isTaken := map[string]bool{}
	for _, f := range files {
		name := nameOnClassPath(f)
		switch size += min(f.UncompressedSize64, maxExtractedBytes+1); {
		case size > maxExtractedBytes:
			return fmt.Errorf("it holds more than %d MB", maxExtractedBytes>>20)
		case !fs.ValidPath(strings.TrimSuffix(f.Name, "/")):
			return fmt.Errorf("%q is no plain path", f.Name)
		case isTaken[name] && !isFolder(f):
			return fmt.Errorf("it has %q twice", name)
		}
		isTaken[name] = true
	}
	return nil
}

// add sorts an entry in. The error continues a sentence about the entry.
func (j *bootJar) add(f *zip.File) error {
	switch {
	case f.Name == classesFolder && len(j.libraries) > 0:
		return errors.New("comes after a library")
	case f.Name == classesFolder:
		return nil
	case strings.HasPrefix(f.Name, classesFolder):
		j.ownFiles = append(j.ownFiles, f)
		return checkIgnoresLocation(f)
	case strings.HasPrefix(f.Name, libraryFolder) && !isFolder(f):
		if j.libraries = append(j.libraries, f); len(j.libraries) > maxLibraries {
			return errors.New("is one library too many")
		}
		return nil
	case belongsToLauncher(f):
		return nil
	case signatureFile.MatchString(f.Name):
		return errors.New("is a signature")
	case strings.HasSuffix(f.Name, ".class"):
		return errors.New("is a class outside " + classesFolder)
	}
	j.ownFiles = append(j.ownFiles, f)
	return nil
}

func belongsToLauncher(f *zip.File) bool {
	if f.Name == providersPath {
		text, _ := readEntry(f) // the extraction reports an entry that cannot be read
		return loaderProvider.Match(text)
	}
	if signatureFile.MatchString(f.Name) {
		return f.UncompressedSize64 == 0 // Spring Boot adds an empty one if a library is signed
	}
	return f.Name == manifestPath || strings.HasPrefix(f.Name, loaderFolder)
}

func checkIgnoresLocation(f *zip.File) error {
	if !strings.HasSuffix(f.Name, ".class") {
		return nil
	}
	class, err := readEntry(f)
	if err != nil {
		return fmt.Errorf("cannot be read: %w", err)
	}
	// locationWords are in a class that asks where its jar is or how it is laid out, for example to read a file beside it.
	locationWords := []string{"boot/system/ApplicationHome", "getCodeSource", "java.class.path", "BOOT-INF", loaderFolder}
	for _, word := range locationWords {
		if bytes.Contains(class, []byte(word)) {
			return fmt.Errorf("may depend on the place of its jar, because it mentions %s", word)
		}
	}
	return nil
}

// digest identifies the content. It leaves out the entries' times, which change with each build.
func (j *bootJar) digest() (string, error) {
	sum := sha256.New()
	_, _ = io.WriteString(sum, j.manifest.String()) // a hash takes every write
	for _, f := range slices.Concat(j.ownFiles, j.libraries) {
		_, _ = fmt.Fprintf(sum, "%q %d\n", f.Name, f.UncompressedSize64)
		if err := copyEntry(sum, f); err != nil {
			return "", err
		}
	}
	return fmt.Sprintf("%x", sum.Sum(nil)), nil
}

func nameOnClassPath(f *zip.File) string { return strings.TrimPrefix(f.Name, classesFolder) }

func isFolder(f *zip.File) bool { return strings.HasSuffix(f.Name, "/") }

func readEntry(f *zip.File) ([]byte, error) {
	if f.UncompressedSize64 > maxReadBytes {
		return nil, fmt.Errorf("%q has more than %d MB", f.Name, maxReadBytes>>20)
	}
	var content bytes.Buffer
	err := copyEntry(&content, f)
	return content.Bytes(), err
}

func copyEntry(w io.Writer, f *zip.File) error {
	r, err := f.Open()
	if err != nil {
		return err
	}
	defer r.Close()
	_, err = io.Copy(w, r)
	return err
}
