package sqswire

import (
	"net/http"
	"testing"
)

func TestTheIDOfASentMessage(t *testing.T) {
	for body, entry := range map[string]string{
		`{"MessageId":"m"}`: "",
		`{"Successful":[{"Id":"a","MessageId":"m"}],"Failed":[{"Id":"b"}]}`:                                                                                     "a",
		`<R><SendMessageResult><MessageId>m</MessageId></SendMessageResult></R>`:                                                                                "",
		`<R><SendMessageBatchResult><SendMessageBatchResultEntry><Id>a</Id><MessageId>m</MessageId></SendMessageBatchResultEntry></SendMessageBatchResult></R>`: "a",
	} {
		if got := parseResponse(http.StatusOK, []byte(body), true).messageIDsByEntryID; got[entry] != "m" || got["b"] != "" {
			t.Errorf("%s tells %v", body, got)
		}
	}
}
