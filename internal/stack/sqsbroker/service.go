package sqsbroker

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
)

// serveLikeSQS forwards a call to the emulator, and corrects the differences between the emulator and SQS.
func (d *door) serve(ctx context.Context, c *call, r *http.Request, body []byte) (*reply, error) {
	switch c.action {
	case create:
		body = d.prepare(ctx, c, body)
	case configure:
		body = withoutScope(c, body)
	case send:
		body = d.scopes.narrow(c.queue(), body)
	}
	if d.troubles.refuses(r.Context(), c) {
		return d.askForLess(ctx, c, r, body)
	}
	said, err := d.ask(ctx, r, body)
	if err != nil {
		return nil, err
	}
	switch c.action {
	case create, configure:
		if said.status == http.StatusOK {
			d.scopes.set(cmp.Or(c.QueueName, c.queue()), c.attributes()[scopeAttribute])
		}
	case receive:
		said.body = d.scopes.restore(c.queue(), said.body)
	case remove:
		err = d.receipts.forgive(c, said)
	}
	return said, err
}

// forget drops the gateway's state for the matching queues, after they were deleted.
func (d *door) forget(match func(queue string) bool) {
	d.troubles.over(match)
	d.receipts.forget(match)
	d.scopes.forget(match)
}

// successReply returns an empty successful response to an action.
func success(action string, inJSON bool) *reply {
	if inJSON {
		return &reply{http.StatusOK, http.Header{"Content-Type": {"application/x-amz-json-1.0"}}, []byte(`{}`)}
	}
	const form = `<%[1]sResponse xmlns="http://queue.amazonaws.com/doc/2012-11-05/"><%[1]sResult></%[1]sResult>` +
		`<ResponseMetadata><RequestId>00000000-0000-0000-0000-000000000000</RequestId></ResponseMetadata></%[1]sResponse>`
	return &reply{http.StatusOK, http.Header{"Content-Type": {"text/xml"}}, fmt.Appendf(nil, form, action)}
}
