package sqsbroker

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
)

// serveLikeSQS forwards a call to the emulator, and corrects the differences between the emulator and SQS.
func (d *gateway) serveLikeSQS(ctx context.Context, c *call, r *http.Request, body []byte) (*reply, error) {
	switch c.action {
	case actionCreateQueue:
		body = d.rewriteCreate(ctx, c, body)
	case actionSetAttributes:
		body = withoutScope(c, body)
	case actionSend:
		body = d.scopes.scopeIDs(c.queue(), body)
	}
	if d.failures.shouldRefuseEntry(r.Context(), c) {
		return d.forwardPartialBatch(ctx, c, r, body)
	}
	response, err := d.forward(ctx, r, body)
	if err != nil {
		return nil, err
	}
	switch c.action {
	case actionCreateQueue, actionSetAttributes:
		if response.status == http.StatusOK {
			d.scopes.set(cmp.Or(c.QueueName, c.queue()), c.attributes()[scopeAttribute])
		}
	case actionReceive:
		response.body = d.scopes.restoreIDs(c.queue(), response.body)
	case actionDelete:
		err = d.receipts.acceptRepeatedDeletes(c, response)
	}
	return response, err
}

// forget drops the gateway's state for the matching queues, after they were deleted.
func (d *gateway) forget(match func(queue string) bool) {
	d.failures.forget(match)
	d.receipts.forget(match)
	d.scopes.forget(match)
}

// successReply returns an empty successful response to an action.
func successReply(action string, inJSON bool) *reply {
	if inJSON {
		return &reply{http.StatusOK, http.Header{"Content-Type": {"application/x-amz-json-1.0"}}, []byte(`{}`)}
	}
	const form = `<%[1]sResponse xmlns="http://queue.amazonaws.com/doc/2012-11-05/"><%[1]sResult></%[1]sResult>` +
		`<ResponseMetadata><RequestId>00000000-0000-0000-0000-000000000000</RequestId></ResponseMetadata></%[1]sResponse>`
	return &reply{http.StatusOK, http.Header{"Content-Type": {"text/xml"}}, fmt.Appendf(nil, form, action)}
}
