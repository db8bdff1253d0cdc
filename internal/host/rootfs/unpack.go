package rootfs

import (
	"archive/tar"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
)

// unpacker writes the entries of an archive below one folder. [os.Root] refuses each path that a link would lead out of it.
type unpacker struct {
	root *os.Root
	// keepsOwners needs root. Otherwise all files belong to this user, who must be able to read and remove them.
	keepsOwners bool
	// folders get their times in the end, because each new entry changes them.
	folders []*tar.Header
}

// unpack writes a tar archive into an existing folder. It leaves out devices, pipes and the bits setuid and setgid.
func unpack(archive io.Reader, dir string, keepsOwners bool) (err error) {
	u := unpacker{keepsOwners: keepsOwners}
	if u.root, err = os.OpenRoot(dir); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, u.root.Close()) }()
	entries := tar.NewReader(archive)
	for {
		h, err := entries.Next()
		if errors.Is(err, io.EOF) {
			return u.setTimesOfFolders()
		} else if err != nil {
			return fmt.Errorf("read the archive: %w", err)
		}
		if h.Name = belowRoot(h.Name); h.Name == "" {
			continue
		}
		if err := u.add(h, entries); err != nil {
			return fmt.Errorf("write /%s: %w", h.Name, err)
		}
	}
}

// belowRoot reads a name as a path in the image, where ".." ends at the top.
func belowRoot(name string) string { return strings.TrimPrefix(path.Clean("/"+name), "/") }

func (u *unpacker) add(h *tar.Header, content io.Reader) error {
	if !slices.Contains([]byte{tar.TypeDir, tar.TypeReg, tar.TypeSymlink, tar.TypeLink}, h.Typeflag) {
		return nil
	}
	err := u.create(h, content)
	if errors.Is(err, fs.ErrNotExist) { // an archive need not list its folders
		if err = u.root.MkdirAll(path.Dir(h.Name), 0o755); err == nil {
			err = u.create(h, content)
		}
	}
	if err != nil || h.Typeflag == tar.TypeLink {
		return err
	}
	return u.setAttributes(h)
}

func (u *unpacker) create(h *tar.Header, content io.Reader) error {
	switch h.Typeflag {
	case tar.TypeDir:
		u.folders = append(u.folders, h)
		return u.root.MkdirAll(h.Name, 0o755)
	case tar.TypeSymlink:
		return u.root.Symlink(h.Linkname, h.Name)
	case tar.TypeLink:
		return u.root.Link(belowRoot(h.Linkname), h.Name)
	}
	file, err := u.root.OpenFile(h.Name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	_, err = io.Copy(file, content)
	return errors.Join(err, file.Close())
}

func (u *unpacker) setAttributes(h *tar.Header) error {
	mode := h.FileInfo().Mode() & (fs.ModePerm | fs.ModeSticky)
	switch {
	case u.keepsOwners:
		if err := u.root.Lchown(h.Name, h.Uid, h.Gid); err != nil {
			return err
		}
	case h.Typeflag == tar.TypeDir:
		mode |= 0o700
	default:
		mode |= 0o400
	}
	if h.Typeflag == tar.TypeSymlink {
		return nil
	}
	// Python compiles a source again if its time differs from the one in its bytecode.
	return errors.Join(u.root.Chmod(h.Name, mode), u.root.Chtimes(h.Name, h.ModTime, h.ModTime))
}

func (u *unpacker) setTimesOfFolders() error {
	for _, h := range u.folders {
		if err := u.root.Chtimes(h.Name, h.ModTime, h.ModTime); err != nil {
			return err
		}
	}
	return nil
}
