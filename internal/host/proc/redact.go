package proc

import (
	"bytes"
	"slices"
)

const secretMask = "***"

// redactor is a filter that masks secrets in a stream, even if a secret is split across two writes. The filter
// holds back bytes that may be the beginning of a secret.
type redactor struct {
	secrets       [][]byte
	heldBackBytes []byte
}

func newRedactor(secrets []string) redactor {
	var r redactor
	for _, s := range secrets {
		if s != "" {
			r.secrets = append(r.secrets, []byte(s))
		}
	}
	// If two secrets begin at the same position, the longer one is masked.
	slices.SortFunc(r.secrets, func(a, b []byte) int { return len(b) - len(a) })
	return r
}

// redactChunk adds p to the stream, and returns the masked bytes that are now safe to show. The result is valid until the
// next call.
func (r *redactor) redactChunk(p []byte) []byte {
	if len(r.secrets) == 0 {
		return p
	}
	in := slices.Concat(r.heldBackBytes, p)
	hold := r.partialSecretStart(in)
	out, rest := r.maskSecrets(in, hold)
	r.heldBackBytes = rest
	return out
}

// flush returns the bytes that were held back.
func (r *redactor) flush() []byte {
	out, _ := r.maskSecrets(r.heldBackBytes, len(r.heldBackBytes))
	r.heldBackBytes = nil
	return out
}

// maskSecrets masks the secrets that begin in in[:end]. The second result is the input that is not processed yet.
// That input is in[end:], or less if a masked secret extends beyond in[:end].
func (r *redactor) maskSecrets(in []byte, end int) (out, rest []byte) {
	for {
		at, length := -1, 0
		for _, s := range r.secrets {
			if i := bytes.Index(in, s); i >= 0 && i < end && (at < 0 || i < at) {
				at, length = i, len(s)
			}
		}
		if at < 0 {
			return append(out, in[:end]...), in[end:]
		}
		out = append(append(out, in[:at]...), secretMask...)
		in = in[at+length:]
		end = max(end-at-length, 0)
	}
}

// partialSecretStart returns the index of the longest suffix of the input that is also the beginning of a secret.
func (r *redactor) partialSecretStart(in []byte) int {
	earliest := len(in)
	for _, s := range r.secrets {
		for n := min(len(s)-1, len(in)); n > 0; n-- {
			if bytes.HasPrefix(s, in[len(in)-n:]) {
				earliest = min(earliest, len(in)-n)
				break
			}
		}
	}
	return earliest
}
