package natswire

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
	"github.com/outboxtest/outboxtest/internal/wire/wiretest"
)

const connectWithNoResponders = `CONNECT {"headers":true,"no_responders":true}` + "\r\n"

func publishTo(subjects, body string) string {
	return fmt.Sprintf("PUB %s %d\r\n%s\r\n", subjects, len(body), body)
}

func TestARefusedPublishIsReplacedAndSoIsItsAnswer(t *testing.T) {
	for with, want := range map[string]string{
		"api-error": "10023: insufficient resources", "no-responders": "503: no responders", "too-large": "10054: message size exceeds maximum allowed",
	} {
		d := &wiretest.Driver{Codec: New()}
		good := publishTo("orders in.2", "a")
		if err := d.Send(frame.FromClient, []byte(connectWithNoResponders+publishTo("orders in.1", "!"+with)+good)); err != nil {
			t.Fatal(err)
		}
		if got := d.Take(frame.FromClient); got != connectWithNoResponders+publishTo(standInSubject+" in.1", "")+good {
			t.Errorf("%s: the server gets %q", with, got)
		}
		if err := d.Send(frame.FromServer, []byte("MSG in.2 7 2\r\n{}\r\nMSG in.1 7 2\r\n{}\r\n")); err != nil {
			t.Fatal(err)
		}
		if got := d.Take(frame.FromServer); !slices.Equal(d.Replies, []string{"#3 ok", "#2 " + want}) || !strings.Contains(got, "MSG in.1 7 ") {
			t.Errorf("%s: the client gets %q, which reads as %q", with, got, d.Replies)
		}
	}
}

func TestPublishesThatCannotBeRefused(t *testing.T) {
	for sent, want := range map[string]string{
		publishTo("orders", "!api-error"):                             "waits for its acknowledgement",
		publishTo("orders in.b.1.ok.1.0.$FI", "!api-error"):           "not part of a batch",
		"CONNECT {}\r\n" + publishTo("orders in.1", "!no-responders"): "has set no_responders",
		publishTo("orders in.1", "!nack"):                             "use one of api-error, no-responders, too-large",
	} {
		d := &wiretest.Driver{Codec: New()}
		err := d.Send(frame.FromClient, []byte(sent))
		if got := d.Take(frame.FromClient); err != nil || got != sent || !strings.Contains(fmt.Sprint(d.WhyNotRefused), want) {
			t.Errorf("%q arrives as %q, with the reasons %q and the error %v", sent, got, d.WhyNotRefused, err)
		}
	}
}

func FuzzRefusals(f *testing.F) {
	s := piece(nil, frame.FromClient, connectWithNoResponders+publishTo("a i", "!api-error")+publishTo("a i", "!no-responders"))
	f.Add(piece(s, frame.FromServer, "MSG i 1 0\r\n\r\nHMSG i 1 r 12 12\r\nNATS/1.0\r\n\r\n\r\n"))
	f.Fuzz(func(_ *testing.T, script []byte) { (&wiretest.Driver{Codec: New()}).Play(script) })
}
