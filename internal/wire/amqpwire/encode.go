package amqpwire

import "encoding/binary"

// appendMethod appends a method frame to b. Each argument is an unsigned number of a fixed size, or a short string.
func appendMethod(b []byte, channel uint16, m method, arguments ...any) []byte {
	payload := binary.BigEndian.AppendUint32(nil, uint32(m))
	for _, a := range arguments {
		if text, isText := a.(string); isText {
			text = text[:min(len(text), 255)]
			payload = append(append(payload, byte(len(text))), text...)
		} else {
			payload, _ = binary.Append(payload, binary.BigEndian, a) // a number of a fixed size always encodes
		}
	}
	b = binary.BigEndian.AppendUint16(append(b, methodFrame), channel)
	b = binary.BigEndian.AppendUint32(b, uint32(len(payload)))
	return append(append(b, payload...), frameEnd)
}
