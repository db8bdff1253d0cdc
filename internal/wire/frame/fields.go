package frame

import (
	"encoding/binary"
)

// Fields reads what stands in a message, in order. Beyond its end everything is zero, and Missing is set.
type Fields struct {
	Rest    []byte
	Missing bool
}

// Take reads n bytes.
func (f *Fields) Take(n uint64) []byte {
	if n > uint64(len(f.Rest)) {
		f.Rest, f.Missing = nil, true
		return nil
	}
	b := f.Rest[:n]
	f.Rest = f.Rest[n:]
	return b
}

// Number reads an unsigned big-endian number of 1, 2, 4 or 8 bytes.
func (f *Fields) Number(size uint64) uint64 {
	var b [8]byte
	copy(b[8-size:], f.Take(size))
	return binary.BigEndian.Uint64(b[:])
}

// Short reads a string behind its length of one byte.
func (f *Fields) Short() string { return string(f.Take(f.Number(1))) }

// Long reads bytes behind their length of four bytes.
func (f *Fields) Long() []byte { return f.Take(f.Number(4)) }
