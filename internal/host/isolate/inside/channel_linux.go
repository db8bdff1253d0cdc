package inside

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"encoding/gob"
	"errors"
	"io"
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// Request is what the harness asks of the keeper. Exactly one field is set.
type Request struct {
	Prepare *PrepareRequest
	Socket  *SocketRequest
	Launch  *LaunchRequest

	Image  *ImageRequest
	Attach *AttachRequest
	Find   *FindRequest
	// Files has the contents to write into the image, by their paths.
	Files map[string]string
	// WithholdsCapabilities takes the place of Prepare in a keeper without a network. Its programs then inherit none.
	WithholdsCapabilities bool

	// Lend is a path, of which the reply has a detached mount.
	Lend string

	// These are for the keeper of the volumes. ProbeMemory is an empty folder.
	Volume      *VolumeRequest
	ProbeMemory string
}

// ImageRequest mounts an overlay of Folder in Layer. It comes before the PrepareRequest, and so do its AttachRequests.
type ImageRequest struct{ Folder, Layer, Hostname string }

// AttachRequest mounts something in the image, or else in the namespace. It comes with a detached mount, unless Source names a path of this machine.
type AttachRequest struct{ Source, Target string }

// FindRequest asks for the path of a program in the image.
type FindRequest struct{ Program, Dir, SearchPath string }

// VolumeRequest mounts an overlay of Path below Root in Layer. Disk is empty, or a folder that takes the changes in place of memory.
type VolumeRequest struct{ Layer, Disk, Root, Path string }

// PrepareRequest comes before the first socket and the first program.
type PrepareRequest struct{ OwnPort int }

// SocketRequest asks for a socket of the namespace.
type SocketRequest struct{ Family, Type int }

// LaunchRequest comes with the program's three standard streams.
type LaunchRequest struct {
	Path, Dir string
	Args, Env []string
	// Root is empty, and User is nil, for a program of this machine.
	Root string
	User *syscall.Credential
}

// Reply is the keeper's answer. The reply to a SocketRequest comes with the socket, and that to a
// PrepareRequest may come with MySQL's Unix socket.
type Reply struct {
	PID              int
	HasIPv6, UsesNAT bool
	Path             string
	// IsFile answers a VolumeRequest, and KeepsAttributes answers ProbeMemory.
	IsFile, KeepsAttributes bool
	// FailedStep is empty if the request succeeded.
	FailedStep Step
	Failure    string
	Errno      syscall.Errno
}

// Step is a part of the keeper's work, in words that follow "cannot".
type Step string

// These constants are the values of [Step].
const (
	StepUnshare  Step = "create a user namespace"
	StepMount    Step = "mount files in a namespace"
	StepOverlay  Step = "mount an overlay"
	StepNetwork  Step = "configure the network of a namespace"
	StepRedirect Step = "redirect connections with nftables"
	StepSocket   Step = "create a socket in the namespace"
	StepLaunch   Step = "start a program in the namespace"
)

// FailedReply returns the reply for a step that has failed.
func FailedReply(s Step, err error) Reply {
	errno, _ := errors.AsType[syscall.Errno](err)
	return Reply{FailedStep: s, Failure: err.Error(), Errno: errno}
}

// Channel carries messages with file descriptors between the harness and the keeper. Only Close is safe for concurrent use.
type Channel struct {
	socket *os.File
	raw    syscall.RawConn
	// All messages share the two coders, because a new one has to compile its types.
	encoder        *gob.Encoder
	decoder        *gob.Decoder
	sent, received bytes.Buffer
}

// NewChannel takes over the descriptor of a Unix socket.
func NewChannel(fd int) (_ *Channel, err error) {
	unix.CloseOnExec(fd)
	if err := unix.SetNonblock(fd, true); err != nil { // so that Close ends a read
		return nil, errors.Join(err, unix.Close(fd))
	}
	c := &Channel{socket: os.NewFile(uintptr(fd), "channel")}
	c.encoder, c.decoder = gob.NewEncoder(&c.sent), gob.NewDecoder(&c.received)
	c.raw, err = c.socket.SyscallConn()
	return c, err
}

// Close closes the socket.
func (c *Channel) Close() error { return c.socket.Close() }

// Send writes the message's length with the descriptors, and then the message. Unlike JSON, gob keeps the bytes of an
// environment that is not UTF-8.
func (c *Channel) Send(message any, fds ...int) error {
	c.sent.Reset()
	if err := c.encoder.Encode(message); err != nil {
		return err
	}
	var rights []byte
	if len(fds) > 0 {
		rights = unix.UnixRights(fds...)
	}
	packet, n := append(binary.BigEndian.AppendUint32(nil, uint32(c.sent.Len())), c.sent.Bytes()...), 0
	err := whenReady(c.raw.Write, func(fd int) (err error) {
		n, err = unix.SendmsgN(fd, packet, rights, nil, unix.MSG_NOSIGNAL)
		return err
	})
	if err == nil && n < len(packet) {
		_, err = c.socket.Write(packet[n:])
	}
	return err
}

// Receive reads one message. The caller must close the descriptors.
func (c *Channel) Receive(message any) (fds []int, err error) {
	const maxDescriptors, descriptorBytes = 3, 4
	length, rights := make([]byte, 4), make([]byte, unix.CmsgSpace(maxDescriptors*descriptorBytes))
	var n, rightsLength int
	if err := whenReady(c.raw.Read, func(fd int) (err error) {
		n, rightsLength, _, _, err = unix.Recvmsg(fd, length, rights, unix.MSG_CMSG_CLOEXEC)
		return err
	}); err != nil {
		return nil, err
	}
	if controls, _ := unix.ParseSocketControlMessage(rights[:rightsLength]); len(controls) > 0 {
		fds, _ = unix.ParseUnixRights(&controls[0]) // the kernel has written them
	}
	if _, err = io.ReadFull(c.socket, length[n:]); err == nil {
		_, err = io.CopyN(&c.received, c.socket, int64(binary.BigEndian.Uint32(length)))
	}
	if err == nil {
		err = c.decoder.Decode(message)
	}
	if err != nil {
		CloseAll(fds)
		return nil, err
	}
	return fds, nil
}

// whenReady repeats a system call until it would not block. The function await is Read or Write of a [syscall.RawConn].
func whenReady(await func(func(uintptr) bool) error, call func(fd int) error) (err error) {
	awaitErr := await(func(fd uintptr) bool {
		for err = unix.EINTR; errors.Is(err, unix.EINTR); {
			err = call(int(fd))
		}
		return !errors.Is(err, unix.EAGAIN)
	})
	return cmp.Or(awaitErr, err)
}

// CloseAll closes the descriptors that came with a message.
func CloseAll(fds []int) {
	for _, fd := range fds {
		_ = unix.Close(fd)
	}
}
