package proc

import (
	"slices"
	"syscall"
)

// openFiles reads the same files of /proc again and again. It keeps them open, because finding such a file costs several times as
// much as reading it. The zero value is ready to use.
type openFiles struct {
	buf             []byte
	count, maxCount int
}

// procFile is a file for [openFiles]. While it is open, it belongs to one thread, even if a later thread gets the same id.
type procFile struct {
	path   string
	fd     int
	isOpen bool
}

// read returns the current content of a file. The result is valid until the next call.
func (o *openFiles) read(f *procFile) (content []byte, err error) {
	if !f.isOpen {
		if f.fd, err = openForReading(f.path); err != nil {
			return nil, err
		}
		f.isOpen = true
		o.count++
	}
	if err = o.fill(f.fd); err != nil || o.hasTooMany() {
		o.close(f)
	}
	return o.buf, err
}

func (o *openFiles) fill(fd int) error {
	const page = 4096 // the kernel returns about this much of a longer list
	for o.buf = o.buf[:0]; ; {
		o.buf = slices.Grow(o.buf, page)
		size := len(o.buf)
		n, err := retryOnEINTR(func() (int, error) { return syscall.Pread(fd, o.buf[size:cap(o.buf)], int64(size)) })
		if o.buf = o.buf[:size+max(n, 0)]; n < page/2 {
			return err
		}
	}
}

// hasTooMany leaves most descriptors to the connections, although each job has several watches.
func (o *openFiles) hasTooMany() bool {
	const share, enoughForAJVM = 256, 1024
	if o.maxCount == 0 {
		var limit syscall.Rlimit
		_ = syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit) // after a failure only one file stays open
		o.maxCount = 1 + int(min(limit.Cur/share, enoughForAJVM))
	}
	return o.count > o.maxCount
}

func (o *openFiles) close(files ...*procFile) {
	for _, f := range files {
		if f.isOpen {
			_ = syscall.Close(f.fd) // nothing was written
			f.isOpen = false
			o.count--
		}
	}
}

// openForReading is cheaper than os.Open, which would try to register the file with the poller.
func openForReading(path string) (fd int, err error) {
	return retryOnEINTR(func() (int, error) { return syscall.Open(path, syscall.O_RDONLY|syscall.O_CLOEXEC, 0) })
}
