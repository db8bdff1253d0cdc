package outer

import (
	"bytes"
	"encoding/binary"
	"encoding/gob"
	"errors"
	"fmt"
	"io"
	"os"
	"sync"
	"syscall"

	"github.com/xtaci/smux"

	"github.com/outboxtest/outboxtest/internal/host/engine"
)

// The host opens these streams in this order: one for the command, its signals and its status, and then its standard streams.
// The bridge opens a stream for each request of the inner command.

const (
	// roleEnvVar makes the binary the bridge or a stand-in.
	roleEnvVar = "OUTBOXTEST_OUTER_ROLE"
	// socketEnvVar is set for the inner command. It has the address at which the bridge takes requests.
	socketEnvVar = "OUTBOXTEST_OUTER_SOCKET"
	// terminalsEnvVar has the numbers of those standard streams that are terminals on the host.
	terminalsEnvVar = "OUTBOXTEST_OUTER_TERMINALS"
	// chosenImageEnvVar has the name of the container's image, if the user has named it.
	chosenImageEnvVar = "OUTBOXTEST_OUTER_IMAGE"
	// addedEnvVar has the variables that a stand-in's command gets beside the host's.
	addedEnvVar = "OUTBOXTEST_OUTER_ENV"
)

type role string

const (
	bridgeRole  role = "bridge"
	standInRole role = "stand-in"
)

// command is what the bridge starts.
type command struct {
	Args, Env []string
	Dir       string
	// User is nil if the command keeps the bridge's user.
	User *syscall.Credential
	// JoinsOutputs keeps the order of the lines, where both outputs go to one file.
	JoinsOutputs bool
	// SharedPaths are those that the host has, and that a working mount shows.
	SharedPaths []string
}

// interrupt passes Ctrl-C on.
type interrupt bool

// request has exactly one field set.
type request struct {
	Build           *engine.Dockerfile
	Inspect, Export string
	Listen          *address
	// Accept is the address of a listener that an earlier request still holds.
	Accept string
	Run    *command
}

type address struct{ Network, Addr string }

// reply is the answer to a request or to a command. Output comes in several replies, of which only the last has IsLast.
type reply struct {
	IsLast bool
	Output []byte
	// Text is the name of an image, or the address of a listener.
	Text   string
	Image  engine.Image
	Status int

	Failure     string
	IsPortTaken bool
}

func lastReply(r reply, err error) reply {
	if r.IsLast = true; err != nil {
		r.Failure, r.IsPortTaken = err.Error(), errors.Is(err, syscall.EADDRINUSE)
	}
	return r
}

func (r reply) err() error {
	switch {
	case r.IsPortTaken:
		return syscall.EADDRINUSE
	case r.Failure != "":
		return errors.New(r.Failure)
	}
	return nil
}

// maxMessageBytes is more than the arguments and the variables of a process may take.
const maxMessageBytes = 16 << 20

// send writes a message with its length, so that its reader takes none of the bytes that follow it.
func send(w io.Writer, message any) error {
	encoded := bytes.NewBuffer(make([]byte, 4))
	if err := gob.NewEncoder(encoded).Encode(message); err != nil {
		return err
	}
	binary.BigEndian.PutUint32(encoded.Bytes(), uint32(encoded.Len()-4))
	_, err := encoded.WriteTo(w)
	return err
}

func receive[Message any](r io.Reader) (message Message, _ error) {
	var length uint32
	if err := binary.Read(r, binary.BigEndian, &length); err != nil {
		return message, err
	}
	if length > maxMessageBytes {
		return message, fmt.Errorf("a message has %d bytes", length)
	}
	var encoded bytes.Buffer
	if _, err := io.CopyN(&encoded, r, int64(length)); err != nil {
		return message, err
	}
	err := gob.NewDecoder(&encoded).Decode(&message)
	return message, err
}

// outputWriter sends what it gets as replies.
type outputWriter struct{ stream io.Writer }

func (w outputWriter) Write(p []byte) (int, error) { return len(p), send(w.stream, reply{Output: p}) }

// receiveOutput copies the output of replies, and returns the last one.
func receiveOutput(stream io.Reader, output io.Writer) (reply, error) {
	for {
		r, err := receive[reply](stream)
		if err != nil {
			return r, fmt.Errorf("the command outside the container does not answer: %w", err)
		}
		if r.IsLast {
			return r, r.err()
		}
		if _, err := output.Write(r.Output); err != nil {
			return r, err
		}
	}
}

func muxConfig() *smux.Config {
	config := smux.DefaultConfig()
	// Version 2 lets one stream wait without the others. A timeout would end a run while a laptop sleeps.
	config.Version, config.KeepAliveDisabled, config.MaxStreamBuffer = 2, true, 1<<20
	return config
}

// halfCloser is a TCP connection, a Unix one, or a stream.
type halfCloser interface {
	io.ReadWriteCloser
	CloseWrite() error
}

// join copies in both directions until both have ended, and closes both ends.
func join(a, b halfCloser) {
	closeBoth := func() { _, _ = a.Close(), b.Close() }
	defer closeBoth()
	var copying sync.WaitGroup
	for _, pair := range [][2]halfCloser{{a, b}, {b, a}} {
		copying.Go(func() {
			if _, err := io.Copy(pair[0], pair[1]); err != nil && !errors.Is(err, io.EOF) || pair[0].CloseWrite() != nil {
				closeBoth()
			}
		})
	}
	copying.Wait()
}

// Main does not return if this process is the bridge or a stand-in.
func Main() {
	var status int
	var err error
	switch role(os.Getenv(roleEnvVar)) {
	case bridgeRole:
		err = runBridge()
	case standInRole:
		status, err = runStandIn()
	default:
		return
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		status = 1
	}
	os.Exit(status)
}
