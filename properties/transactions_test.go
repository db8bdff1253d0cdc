package properties

import "testing"

// The labels with which a Kafka producer commits, and with which it starts.
const txnCommit, txnInit = "txn commit", "api init producer id"

// A producer starts between the publish of o2 and a commit of the same transactional id.
func TestAStartingProducerAbortsWhatWasOpen(t *testing.T) {
	const aborted, blamed = `in the transaction "relay", which did not commit`, "the broker lost"
	for name, c := range map[string]struct {
		before *builder
		want   Verdict
		says   string
	}{
		"with that id":    {publishInTransaction("relay", txnInit, reply), Fail, aborted},
		"with another id": {publishInTransaction("another", txnInit, reply), UnknownResult, blamed},
		"and is refused":  {publishInTransaction("relay", txnInit, Wire{What: WireReply, Error: "16: NOT_COORDINATOR"}), UnknownResult, blamed},
		"after a commit without an answer": {
			publishInTransaction("relay", txnCommit).next(broker, txnInit, Wire{What: WireRequest, Transaction: "relay"}, reply), UnknownResult, blamed,
		},
	} {
		t.Run(name, func(t *testing.T) {
			expectLost(t, c.before.next(broker, txnCommit, Wire{What: WireRequest, Transaction: "relay"}, reply), c.want, c.says)
		})
	}
}
