package frame

import (
	"encoding/binary"
)

// FieldReader reads the fields of a message in order. A read beyond the end returns zero and sets IsTruncated.
type FieldReader struct {
	UnreadBytes []byte
	IsTruncated bool
}

// ReadBytes reads n bytes.
func (f *FieldReader) ReadBytes(n uint64) []byte {
	if n > uint64(len(f.UnreadBytes)) {
		f.UnreadBytes, f.IsTruncated = nil, true
		return nil
	}
	b := f.UnreadBytes[:n]
	f.UnreadBytes = f.UnreadBytes[n:]
	return b
}

// ReadUint reads an unsigned big-endian number of 1, 2, 4 or 8 bytes.
func (f *FieldReader) ReadUint(size uint64) uint64 {
	var b [8]byte
	copy(b[8-size:], f.ReadBytes(size))
	return binary.BigEndian.Uint64(b[:])
}

// ReadShortString reads a string that has a one-byte length prefix.
func (f *FieldReader) ReadShortString() string { return string(f.ReadBytes(f.ReadUint(1))) }

// ReadLongBytes reads bytes that have a four-byte length prefix.
func (f *FieldReader) ReadLongBytes() []byte { return f.ReadBytes(f.ReadUint(4)) }
