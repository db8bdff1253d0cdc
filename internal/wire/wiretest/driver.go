// Package wiretest holds what the tests of the brokers' refusals share. Only tests import it.
package wiretest

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// Driver calls a codec as the proxy does, without any connection. It refuses each publish whose body is "!" and the
// name of an error, such as "!nack".
type Driver struct {
	Codec frame.Refuser
	// Forwarded holds the bytes that the receiver of each direction has got.
	Forwarded [2][]byte
	// Replies has a line for each reply to a publish. WhyNotRefused has one for each publish that could not be refused.
	Replies, WhyNotRefused []string

	received [2][]byte
}

// Send passes bytes from the client or the server through the codec. An error means that they cannot be decoded.
func (d *Driver) Send(dir frame.Direction, p []byte) error {
	d.received[dir] = append(d.received[dir], p...)
	for {
		if inserter, ok := d.Codec.(frame.Inserter); ok {
			d.Forwarded[frame.FromClient] = append(d.Forwarded[frame.FromClient], inserter.Insert(frame.FromClient)...)
			if err := d.forwardToClient(inserter.Insert(frame.FromServer)); err != nil {
				return err
			}
		}
		n, err := d.Codec.Split(dir, d.received[dir])
		if err != nil || n == 0 || n > len(d.received[dir]) {
			return err
		}
		f := d.received[dir][:n:n]
		d.received[dir] = d.received[dir][n:]
		if dir == frame.FromClient {
			err = d.forwardToServer(f)
		} else {
			err = d.forwardToClient(d.Codec.Edit(dir, f))
		}
		if err != nil {
			return err
		}
	}
}

// Play sends a script, which is a list of pieces. A piece begins with a byte whose lowest bit is the direction and
// whose other bits are the length. Play stops at the first bytes that cannot be decoded.
func (d *Driver) Play(script []byte) {
	for len(script) > 0 {
		n := min(1+int(script[0]>>1), len(script))
		if d.Send(frame.Direction(script[0]&1), script[1:n]) != nil {
			return
		}
		script = script[n:]
	}
}

// Take returns the bytes that the receiver of a direction has got since the last call.
func (d *Driver) Take(dir frame.Direction) string {
	taken := d.Forwarded[dir]
	d.Forwarded[dir] = nil
	return string(taken)
}

func (d *Driver) forwardToServer(f []byte) error {
	events, err := d.Codec.Read(frame.FromClient, f)
	if err != nil {
		return err
	}
	for _, e := range slices.Clone(events) {
		if label.KindOf(e.Label) != label.KindPublish || e.Message == nil {
			continue
		}
		if with, isRefused := bytes.CutPrefix(e.Message.Data, []byte("!")); isRefused {
			if err := d.Codec.Refuse(e, frame.Refusal{With: string(with)}); err != nil {
				d.WhyNotRefused = append(d.WhyNotRefused, err.Error())
			}
		}
	}
	d.Forwarded[frame.FromClient] = append(d.Forwarded[frame.FromClient], d.Codec.Edit(frame.FromClient, f)...)
	return nil
}

// forwardToClient panics if the frames are not whole, so that a fuzz test finds a codec that writes a part of one.
func (d *Driver) forwardToClient(frames []byte) error {
	d.Forwarded[frame.FromServer] = append(d.Forwarded[frame.FromServer], frames...)
	for len(frames) > 0 {
		n, err := d.Codec.Split(frame.FromServer, frames)
		if err != nil || n == 0 || n > len(frames) {
			panic(fmt.Sprintf("the codec sends %q to the client, which is no whole frame: %v", frames, err))
		}
		events, err := d.Codec.Read(frame.FromServer, frames[:n])
		if err != nil {
			return err
		}
		for _, e := range events {
			if e.Kind == frame.Reply && label.KindOf(e.Label) == label.KindPublish {
				d.Replies = append(d.Replies, describeReply(e))
			}
		}
		frames = frames[n:]
	}
	return nil
}

// describeReply returns a line such as "#2 ok" or "#3 404: NOT_FOUND (channel-closed)".
func describeReply(e frame.Event) string {
	switch {
	case e.Error == "":
		return fmt.Sprintf("#%d ok", e.Exchange)
	case e.RefusedWith == "":
		return fmt.Sprintf("#%d %s", e.Exchange, e.Error)
	}
	return fmt.Sprintf("#%d %s (%s)", e.Exchange, e.Error, e.RefusedWith)
}
