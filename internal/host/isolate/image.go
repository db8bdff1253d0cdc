package isolate

import (
	"maps"
	"os"
	"slices"

	"github.com/outboxtest/outboxtest/internal/host/isolate/inside"
	"github.com/outboxtest/outboxtest/internal/host/proc"
)

// Image gives a namespace a second root folder, in which programs see the files of a container image.
type Image struct {
	// Folder has the unpacked image, and never changes. Layer is an empty folder, which all namespaces may share.
	Folder, Layer string
	Hostname      string
	// UID must not be 0 unless the harness runs as root.
	UID, GID int
	Groups   []int
	// SharedByTarget has the folders of this machine that the programs really write to, by their paths in the image.
	SharedByTarget map[string]string
	// VolumeByTarget is by the path in the image too. It needs Volumes.
	VolumeByTarget map[string]Volume
	Volumes        *Volumes
}

// mountAll begins with the outer mounts.
func (image *Image) mountAll(k *keeper) error {
	targets := slices.AppendSeq(slices.Collect(maps.Keys(image.VolumeByTarget)), maps.Keys(image.SharedByTarget))
	slices.Sort(targets)
	for _, target := range targets {
		var err error
		if source, isShared := image.SharedByTarget[target]; isShared {
			err = k.bind(source, target)
		} else {
			err = image.Volumes.mountIn(k, image.VolumeByTarget[target], target)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// Root returns the value of [proc.Spec.Root] for a program of the namespace's image.
func (n *Namespace) Root() *proc.Root {
	root := &proc.Root{Path: inside.MergedIn(n.image.Layer), FindProgram: n.keeper.findProgram}
	if os.Geteuid() == 0 { // any other user's namespace shows that user under the image's id
		root.User = &proc.Credential{UID: uint32(n.image.UID), GID: uint32(n.image.GID)}
		for _, group := range n.image.Groups {
			root.Groups = append(root.Groups, uint32(group))
		}
	}
	return root
}

// WriteFiles creates or replaces files in the namespace's image. All of its users can read them.
func (n *Namespace) WriteFiles(contentByPath map[string]string) error {
	if len(contentByPath) == 0 {
		return nil
	}
	return n.keeper.writeFiles(contentByPath)
}
