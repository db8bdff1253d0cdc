// Package atomicfile writes files atomically: a file is either complete or absent.
package atomicfile

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
)

// temporaryFileSuffix is added to a file's name while the file is being written.
const temporaryFileSuffix = ".part"

// WriteFile writes a file under a temporary name in the same folder, and then renames it to path. After an error,
// the old file is unchanged and no temporary file is left. The error is an [*Error]. Concurrent writers of the
// same path are not supported.
func WriteFile(path string, write func(io.Writer) error) error {
	err := writeBuffered(path+temporaryFileSuffix, write)
	if err == nil {
		err = os.Rename(path+temporaryFileSuffix, path)
	}
	if err != nil {
		return errors.Join(pathError(path, err), remove(path+temporaryFileSuffix))
	}
	return nil
}

// WriteBytes is like [WriteFile], for content that is already in memory.
func WriteBytes(path string, content []byte) error {
	return WriteFile(path, func(w io.Writer) error {
		_, err := w.Write(content)
		return err
	})
}

func writeBuffered(path string, write func(io.Writer) error) error {
	f, err := os.Create(path)
	if err != nil {
		return err
	}
	b := bufio.NewWriter(f)
	if err = write(b); err == nil {
		err = b.Flush()
	}
	return cmp.Or(err, f.Close())
}

// CopyFolder copies a folder to a temporary name, and then renames the copy to path.
func CopyFolder(path, from string) error {
	return CopyTexts(path, from, func(text string) string { return text })
}

// CopyTexts is like [CopyFolder], and passes the content of each file through change.
func CopyTexts(path, from string, change func(string) string) error {
	if from == "" {
		return &Error{path, errors.New("the folder to copy no longer exists")}
	}
	err := remove(path + temporaryFileSuffix)
	if err == nil {
		err = copyChanged(path+temporaryFileSuffix, os.DirFS(from), change)
	}
	if err == nil {
		err = remove(path)
	}
	if err == nil {
		err = os.Rename(path+temporaryFileSuffix, path)
	}
	if err != nil {
		return errors.Join(pathError(path, err), remove(path+temporaryFileSuffix))
	}
	return nil
}

func copyChanged(to string, from fs.FS, change func(string) string) error {
	return fs.WalkDir(from, ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir():
			return os.MkdirAll(filepath.Join(to, name), 0o777)
		case !entry.Type().IsRegular():
			return nil
		}
		content, err := fs.ReadFile(from, name)
		if err != nil {
			return err
		}
		return os.WriteFile(filepath.Join(to, name), []byte(change(string(content))), 0o666)
	})
}

func remove(path string) error {
	if err := os.RemoveAll(path); err != nil {
		return fmt.Errorf("remove: %w", pathError(path, err))
	}
	return nil
}

// Error says why a path could not be written.
type Error struct {
	Path   string
	Reason error
}

func (e *Error) Error() string { return fmt.Sprintf("%s: %v", e.Path, e.Reason) }
func (e *Error) Unwrap() error { return e.Reason }

// pathError wraps err in an [*Error] for path. The temporary file name is removed from the message, because that
// name would confuse a user.
func pathError(path string, err error) error {
	var at *fs.PathError
	var link *os.LinkError
	switch {
	case errors.As(err, &at):
		err = at.Err
	case errors.As(err, &link):
		err = link.Err
	}
	return &Error{path, err}
}
