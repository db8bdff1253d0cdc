package sqsbroker

import (
	"cmp"
	"context"
	"fmt"
	"net/http"

	"github.com/outboxtest/outboxtest/internal/wire/sqswire"
)

// forwardWithSQSBehavior forwards a call to the emulator, and corrects the differences between the emulator and SQS.
func (d *gateway) forwardWithSQSBehavior(ctx context.Context, c *apiCall, r *http.Request, body []byte) (*httpResponse, error) {
	var expired []string // receipt handles
	switch c.action {
	case actionCreateQueue:
		body = d.rewriteCreateQueue(ctx, c, body)
	case actionSetAttributes:
		body = removeScopeAttributes(c, body)
	case actionSend:
		body = d.deduplicationScopes.scopeIDsToMessageGroup(c.queueName(), body)
	case actionDelete:
		expired = d.receipts.expiredHandles(c)
		if len(expired) > 0 && !c.isBatch {
			return expiredReceiptResponse(c.ReceiptHandle, isJSON(body)), nil
		}
		body = spoilHandles(body, expired)
	}
	if refusals := sqswire.RefusalsIn(r.Header); len(refusals) > 0 {
		return d.forwardWithRefusals(ctx, c, r, body, refusals)
	}
	if d.batchFailures.shouldRefuseEntry(r.Context(), c) {
		return d.forwardPartialBatch(ctx, c, r, body, failureAfterBrokenConn(c))
	}
	response, err := d.forward(ctx, r, body)
	if err != nil {
		return nil, err
	}
	switch c.action {
	case actionCreateQueue, actionSetAttributes:
		if response.status == http.StatusOK {
			d.deduplicationScopes.setQueueScope(cmp.Or(c.QueueName, c.queueName()), c.queueAttributes()[deduplicationScopeAttribute])
		}
	case actionReceive:
		response.body = d.deduplicationScopes.restoreOriginalIDs(c.queueName(), response.body)
	case actionDelete, actionChangeVisibility:
		err = correctRefusals(c, response, expired, d.receipts.acceptedHandles(c))
	}
	return response, err
}

// forgetQueues drops the gateway's state for the matching queues, after they were deleted.
func (d *gateway) forgetQueues(match func(queue string) bool) {
	d.batchFailures.forgetQueues(match)
	d.receipts.forgetQueues(match)
	d.deduplicationScopes.forgetQueues(match)
}

// emptySuccessResponse returns an empty successful response to an action.
func emptySuccessResponse(action string, inJSON bool) *httpResponse {
	if inJSON {
		return &httpResponse{http.StatusOK, http.Header{"Content-Type": {"application/x-amz-json-1.0"}}, []byte(`{}`)}
	}
	const form = `<%[1]sResponse xmlns="http://queue.amazonaws.com/doc/2012-11-05/"><%[1]sResult></%[1]sResult>` +
		`<ResponseMetadata><RequestId>00000000-0000-0000-0000-000000000000</RequestId></ResponseMetadata></%[1]sResponse>`
	return &httpResponse{http.StatusOK, http.Header{"Content-Type": {"text/xml"}}, fmt.Appendf(nil, form, action)}
}
