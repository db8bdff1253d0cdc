package login

import (
	"encoding/binary"
	"errors"
	"io"
	"slices"
)

// These numbers come from the specification of AMQP 0-9-1. A method's number is its class and its id.
const (
	amqpProtocolHeaderBytes = 8
	amqpFramePrefixBytes    = 7 // the frame's type, its channel, and the size of its payload
	amqpMethodFrame         = 1
	amqpFrameEnd            = 0xCE

	connectionStartOK = 10<<16 | 11
	connectionOpen    = 10<<16 | 40
)

// AMQP returns a handshake that logs in with the account and opens its virtual host, whichever mechanism, login and
// virtual host the client names.
func AMQP(a Account) Handshake {
	return func(client, server io.ReadWriter) error {
		header, err := readMore(client, nil, amqpProtocolHeaderBytes)
		if err != nil {
			return err
		}
		if err := write(server, header); err != nil {
			return err
		}
		if v := string(header); v != "AMQP\x00\x00\x09\x01" && v != "AMQP\x01\x01\x00\x09" {
			return nil // the server tells the client which version it wants
		}
		if err := copyFrame(client, server); err != nil { // connection.start
			return err
		}
		for {
			frame, err := readFrame(client)
			if err != nil {
				return err
			}
			method, arguments := methodOf(frame)
			switch method {
			case connectionStartOK:
				if arguments, err = replaceLogin(arguments, a); err != nil {
					return err
				}
				if err = write(server, methodFrame(method, arguments)); err == nil {
					err = copyFrame(client, server) // connection.tune, or the server's refusal
				}
			case connectionOpen:
				const reservedArguments = "\x00\x00"
				return write(server, methodFrame(method, append(shortString(a.Database), reservedArguments...)))
			default:
				err = write(server, frame)
			}
			if err != nil {
				return err
			}
		}
	}
}

func readFrame(r io.Reader) ([]byte, error) {
	prefix, err := readMore(r, nil, amqpFramePrefixBytes)
	if err != nil {
		return nil, err
	}
	return readMore(r, prefix, int(int32(binary.BigEndian.Uint32(prefix[3:])))+1)
}

func copyFrame(to io.Writer, from io.Reader) error {
	frame, err := readFrame(from)
	if err != nil {
		return err
	}
	return write(to, frame)
}

// methodOf returns 0 for a frame that holds no method.
func methodOf(frame []byte) (method uint32, arguments []byte) {
	const argumentsOffset = amqpFramePrefixBytes + 4
	if frame[0] != amqpMethodFrame || len(frame) <= argumentsOffset {
		return 0, nil
	}
	return binary.BigEndian.Uint32(frame[amqpFramePrefixBytes:]), frame[argumentsOffset : len(frame)-1]
}

func methodFrame(method uint32, arguments []byte) []byte {
	payload := append(binary.BigEndian.AppendUint32(nil, method), arguments...)
	return slices.Concat([]byte{amqpMethodFrame, 0, 0}, longString(string(payload)), []byte{amqpFrameEnd})
}

// replaceLogin keeps the client's properties of a connection.start-ok, and replaces its mechanism, response and locale.
func replaceLogin(arguments []byte, a Account) ([]byte, error) {
	if len(arguments) < 4 || int64(binary.BigEndian.Uint32(arguments)) > int64(len(arguments)-4) {
		return nil, errors.New("the client's connection.start-ok is cut short")
	}
	properties := arguments[:4+binary.BigEndian.Uint32(arguments)]
	return slices.Concat(properties, shortString("PLAIN"), longString("\x00"+a.User+"\x00"+a.Password), shortString("en_US")), nil
}

func shortString(s string) []byte { return append([]byte{byte(len(s))}, s...) }

func longString(s string) []byte {
	return append(binary.BigEndian.AppendUint32(nil, uint32(len(s))), s...)
}
