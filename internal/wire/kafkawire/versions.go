package kafkawire

import (
	"bytes"
	"encoding/binary"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// unsupportedVersionErrorCode is the error code for an ApiVersions request in a version that the broker does not know.
const unsupportedVersionErrorCode = 35

// limitAPIVersions lowers each API version in the ApiVersions response f to the newest version that the codec can
// decode. Responses in a newer version could contain addresses that let the client bypass the proxy. The result is
// nil if nothing changes.
func limitAPIVersions(q request, f []byte) []byte {
	if len(f) < minResponseBytes+2 {
		return nil
	}
	if binary.BigEndian.Uint16(f[minResponseBytes:]) == unsupportedVersionErrorCode {
		q.version = 0 // the broker then answers in the oldest version
	}
	latest := q.apiKey.Response().MaxVersion()
	newer := q.version > latest
	q.version = min(q.version, latest)
	r, head, err := q.decodeResponse(f)
	if err != nil || newer && !bytes.Equal(r.AppendTo(nil), f[head:]) {
		return nil // the response differs from the newest format that we know
	}
	changed := false
	keys := r.(*kmsg.ApiVersionsResponse).ApiKeys
	for i := range keys {
		k := &keys[i]
		known := kmsg.Key(k.ApiKey).Request()
		if known != nil && k.MinVersion <= known.MaxVersion() && k.MaxVersion > known.MaxVersion() {
			k.MaxVersion, changed = known.MaxVersion(), true
		}
	}
	if !changed {
		return nil
	}
	return replaceBody(f, head, r)
}
