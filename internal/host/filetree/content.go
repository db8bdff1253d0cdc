package filetree

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"syscall"
	"time"
	"unique"
)

// content is a file in blocks. Equal blocks are in memory once, so the snapshots of a file that grows share its start.
type content []unique.Handle[string]

const blockBytes = 64 << 10

func contentOf(text string) content { return content{unique.Make(text)} }

// contentCache spares a walk the files that have not changed since the last one. The zero value is ready for use.
type contentCache struct{ earlier, used map[string]cachedFile }

type cachedFile struct {
	info    fs.FileInfo
	readAt  time.Time
	content content
}

// isCurrent goes by the time of the last change, which no program can set. It does not trust a file that had just been written,
// because a second write may get the same time.
func (c cachedFile) isCurrent(info fs.FileInfo) bool {
	const timePrecision = 20 * time.Millisecond
	if c.info == nil || !os.SameFile(c.info, info) || c.readAt.Sub(changeTime(info)) < timePrecision {
		return false
	}
	return changeTime(c.info).Equal(changeTime(info)) && c.info.Size() == info.Size()
}

func (c *contentCache) read(parent *os.Root, path string, info fs.FileInfo) (_ content, err error) {
	file := c.earlier[path]
	if !file.isCurrent(info) {
		file = cachedFile{info: info, readAt: time.Now()}
		if file.content, err = readBlocks(parent, info); err != nil {
			return nil, err
		}
	}
	if c.used == nil {
		c.used = map[string]cachedFile{}
	}
	c.used[path] = file
	return file.content, nil
}

// forgetUnused ends a walk.
func (c *contentCache) forgetUnused() { c.earlier, c.used = c.used, nil }

func readBlocks(parent *os.Root, info fs.FileInfo) (blocks content, _ error) {
	file, err := parent.Open(info.Name())
	if err != nil {
		return nil, err
	}
	defer func() { _ = file.Close() }()
	for rest, buffer := info.Size(), make([]byte, min(info.Size(), blockBytes)); rest > 0; rest -= blockBytes {
		n, err := io.ReadFull(file, buffer[:min(rest, blockBytes)])
		if n > 0 {
			blocks = append(blocks, unique.Make(string(buffer[:n])))
		}
		if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) { // a program has just cut it
			break
		} else if err != nil {
			return nil, err
		}
	}
	return blocks, nil
}

// writeOver writes the blocks that differ from the file's old content. It never empties the file, since a program may have it mapped.
func (c content) writeOver(file *os.File, old content) error {
	var size int64
	for i, block := range c {
		if i >= len(old) || old[i] != block {
			if _, err := file.WriteAt([]byte(block.Value()), size); err != nil {
				return err
			}
		}
		size += int64(len(block.Value()))
	}
	return file.Truncate(size)
}

func statOf(info fs.FileInfo) *syscall.Stat_t { return info.Sys().(*syscall.Stat_t) }
