package smtpwire

import (
	"bytes"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// refusalMark begins the line that the codec adds to the end of a mail, to make the harness's server refuse it. The
// server also keeps the log, so the error and the log have one source.
const refusalMark = "Outboxtest-Refuse: "

// RefusalIn returns the refusal that the codec has added to a mail, or "" if there is none.
func RefusalIn(content []byte) faults.Refusal {
	content = bytes.TrimSuffix(content, []byte(lineEnd))
	lastLine := content[bytes.LastIndexByte(content, '\n')+1:]
	if code, isMarked := bytes.CutPrefix(lastLine, []byte(refusalMark)); isMarked {
		return faults.Refusal(code)
	}
	return ""
}

// Refuse implements [frame.Refuser].
func (c *Conversation) Refuse(request frame.Event, r frame.Refusal) error {
	if err := brokers.Of(brokers.SMTP).CheckRefusable(faults.Refusal(r.With), request.Answers); err != nil {
		return err
	}
	c.refusal = r.With
	return nil
}

// Edit puts the mark before the dot that ends a refused mail.
func (c *Conversation) Edit(dir frame.Direction, f []byte) []byte {
	if dir == frame.FromServer || c.refusal == "" {
		return f
	}
	mark := refusalMark + c.refusal + lineEnd
	c.refusal = ""
	return slices.Concat([]byte(mark), f)
}
