package rootfs

import (
	"bytes"
	"fmt"
	"os"

	"github.com/moby/sys/user"
)

const passwdFile, groupFile = "etc/passwd", "etc/group"

// KeepsOwners reports whether the files of an image keep their owners. Only root can act as other users than itself.
func KeepsOwners() bool { return os.Geteuid() == 0 }

// User is the user as whom an image's program runs.
type User struct {
	UID, GID int
	Groups   []int
	Home     string
	// Files replaces files of the image by their paths, so that the user has a name.
	Files map[string]string
}

// User looks up a user in the form of docker run --user. An empty name is root.
//
// Without [KeepsOwners], this process's own user stands in for root. An entrypoint that sees the id 0 would try to become another user.
func (f *Folder) User(name string) (User, error) {
	passwd, groups := f.read(passwdFile), f.read(groupFile)
	found, err := user.GetExecUser(name, &user.ExecUser{Home: "/"}, bytes.NewReader(passwd), bytes.NewReader(groups))
	if err != nil {
		return User{}, fmt.Errorf("the image has no user %s: %w", name, err)
	}
	u := User{UID: found.Uid, GID: found.Gid, Groups: found.Sgids, Home: found.Home}
	if u.UID != 0 || KeepsOwners() {
		return u, nil
	}
	u.UID, u.GID = os.Geteuid(), os.Getegid()
	// The first line with an id gives its name and its home.
	u.Files = map[string]string{
		"/" + passwdFile: fmt.Sprintf("outboxtest:x:%d:%d::%s:/bin/sh\n%s", u.UID, u.GID, u.Home, passwd),
		"/" + groupFile:  fmt.Sprintf("outboxtest:x:%d:\n%s", u.GID, groups),
	}
	return u, nil
}

// read returns nil for a file that the image lacks.
func (f *Folder) read(name string) []byte {
	root, err := os.OpenRoot(f.Path)
	if err != nil {
		return nil
	}
	defer func() { _ = root.Close() }()
	content, _ := root.ReadFile(name)
	return content
}
