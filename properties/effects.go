package properties

import "github.com/outboxtest/outboxtest/internal/history"

// overlooked reports whether consumers may have applied events where the applied query does not look.
// The links show when they have not: nobody gave them anything, or nothing that they wrote since was
// committed. Then the query is not to blame for finding nothing.
func (ix *index) overlooked() bool {
	if !ix.carried("consumer", "broker") || ix.opaqueLinks("consumer", "") != "" {
		return true // nobody saw what they did
	}
	given, wrote := false, map[*conn]bool{}
	for i := range ix.h {
		w := ix.h[i].Wire
		if w == nil || w.What != WirePush && w.What != WireReply && w.What != WireAnswered {
			continue
		}
		switch server := history.ServerOf(w.Link); {
		case server == "broker" && history.RoleOf(w.Link) == "consumer":
			given = given || w.What == WirePush || len(w.Carried()) > 0
		case server == "postgres" && given && history.RoleOf(w.Link) != "relay": // an app may write for a consumer
			c := ix.conns[w.Conn]
			if wrote[c] = wrote[c] || w.Write; wrote[c] && w.Ended == "commit" {
				return true
			}
			wrote[c] = wrote[c] && w.Ended == ""
		}
	}
	return given && !ix.carried("consumer", "postgres") // they write elsewhere
}
