package frame

import (
	"encoding/binary"
)

// Fields reads the fields of a message in order. A read beyond the end returns zero and sets Missing.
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

// ShortString reads a string that has a one-byte length prefix.
func (f *Fields) ShortString() string { return string(f.Take(f.Number(1))) }

// LongBytes reads bytes that have a four-byte length prefix.
func (f *Fields) LongBytes() []byte { return f.Take(f.Number(4)) }
