// Package filetree saves the files of a folder in memory, and puts them back while programs use the folder.
//
// Of an overlay it saves only what differs from the source, so the cost follows the changes and not the size of the folder.
package filetree

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"sync"
	"time"
)

// Tree is a folder whose files can be saved and restored. It is safe for concurrent use.
type Tree struct {
	Path string
	// Changes and Source are the upper and the lower folder of an overlay that is mounted at Path. They are only read.
	// Both are empty for a plain folder.
	Changes, Source string

	mu               sync.Mutex
	current, sources contentCache
}

// Snapshot holds the files of a [Tree]. It never changes, and fits each tree with the same source. The zero value has no changes.
type Snapshot struct{ top *entry }

// IsEmpty reports whether the folder had exactly the files of its source.
func (s Snapshot) IsEmpty() bool { return s.top == nil || len(s.top.children) == 0 }

// entry is a file, a link or a folder. A nil entry is a missing one.
type entry struct {
	mode     fs.FileMode
	modTime  time.Time
	uid, gid int
	// content is, for a link, the path to which it leads.
	content content
	// children has the names that differ from the source.
	children map[string]*entry
}

// Save returns the present files. An entry for which isLeftOut returns true is not looked at. That function may be nil.
func (t *Tree) Save(isLeftOut Filter) (saved Snapshot, _ error) {
	err := t.walk(isLeftOut, func(top *folder) (err error) {
		saved.top = &entry{}
		saved.top.children, err = top.save()
		return err
	})
	if err != nil {
		return Snapshot{}, fmt.Errorf("save the files: %w", err)
	}
	return saved, nil
}

// Restore makes the files equal to the snapshot, apart from the present entries for which isLeftOut returns true. It writes only
// those that differ, and an open file stays the same file.
func (t *Tree) Restore(saved Snapshot, isLeftOut Filter) error {
	var children map[string]*entry
	if saved.top != nil {
		children = saved.top.children
	}
	if err := t.walk(isLeftOut, func(top *folder) error { return top.restore(children) }); err != nil {
		return fmt.Errorf("restore the files: %w", err)
	}
	return nil
}

func (t *Tree) walk(isLeftOut Filter, visit func(top *folder) error) (err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	defer t.current.forgetUnused()
	defer t.sources.forgetUnused()
	top := &folder{tree: t, filter: isLeftOut}
	defer top.close()
	if top.visible, err = os.OpenRoot(t.Path); err != nil {
		return err
	}
	if t.Changes != "" {
		if top.changes, err = os.OpenRoot(t.Changes); err != nil {
			return err
		}
	}
	if t.Source != "" {
		if top.source, err = os.OpenRoot(t.Source); err != nil {
			return err
		}
	}
	return visit(top)
}

// unlessGone drops the error about an entry that a running program has just removed.
func unlessGone(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}
