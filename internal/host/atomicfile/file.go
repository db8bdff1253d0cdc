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
	if from == "" {
		return &Error{path, errors.New("the folder to copy no longer exists")}
	}
	err := remove(path + temporaryFileSuffix)
	if err == nil {
		err = os.CopyFS(path+temporaryFileSuffix, os.DirFS(from))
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
