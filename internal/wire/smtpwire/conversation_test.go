package smtpwire

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
	"github.com/outboxtest/outboxtest/internal/wire/wiretest"
)

// A step is what one side sends: "C" or "S", and the bytes.
const (
	hello    = "S220 hi\r\n|CEHLO a\r\n|S250-a\r\n250 PIPELINING\r\n|"
	envelope = "CMAIL FROM:<s@a>\r\nrcpt to: <ann@a> NOTIFY=NEVER\r\nDATA\r\n|S250 ok\r\n250 ok\r\n354 go\r\n|"
)

func directionOf(step string) frame.Direction {
	if step[0] == 'S' {
		return frame.FromServer
	}
	return frame.FromClient
}

// decode feeds the steps in pieces of a size, and describes the exchanges.
func decode(script string, size int) string {
	c, seen, buffers := New(), []string{}, [2][]byte{}
	for step := range strings.SplitSeq(script, "|") {
		dir := directionOf(step)
		for piece := range slices.Chunk([]byte(step[1:]), size) {
			for buffers[dir] = append(buffers[dir], piece...); ; {
				n, err := c.Split(dir, buffers[dir])
				var events []frame.Event
				if n > 0 {
					events, err = c.Read(dir, buffers[dir][:n])
				}
				if err != nil {
					return err.Error()
				} else if n == 0 {
					break
				}
				buffers[dir] = buffers[dir][n:]
				switch e := events[0]; {
				case e.Message != nil:
					seen = append(seen, fmt.Sprintf("publish %v %.20q", e.Message.Header[RecipientsHeader], e.Message.Data))
				case e.Kind == frame.Reply:
					seen = append(seen, strings.TrimSpace(fmt.Sprintf("#%d %s %s", e.Exchange, e.Label, e.Error)))
				}
			}
		}
	}
	return strings.Join(seen, ", ")
}

func TestAMailIsPublishedAtItsFinalDot(t *testing.T) {
	const connected = "#1 connect, "
	for name, c := range map[string]struct{ script, want string }{
		"accepted":     {hello + envelope + "CA: b\r\n\r\n..a\r\n..\r\nQUIT\r\n.\r\nQUIT\r\n|S250 ok\r\n221 bye\r\n", connected + `publish [ann@a] ".a\n.\nQUIT", #2 publish`},
		"refused":      {hello + envelope + "C.\r\n|S451 4.0.0 later\r\n|S421 bye\r\n", connected + `publish [ann@a] "", #2 publish 451: 4.0.0 later`},
		"broken off":   {hello + envelope + "C\r\ntext\r\n.", "#1 connect"},
		"a bare LF":    {hello + envelope + "C\r\na\n.\nb\r\n.\r\n", connected + `publish [ann@a] "a\n.\nb"`},
		"two mails":    {hello + envelope + "C\r\na\r\n.\r\n|S250 ok\r\n|" + envelope + "C\r\nb\r\n.\r\n", connected + `publish [ann@a] "a", #2 publish, publish [ann@a] "b"`},
		"DATA fails":   {hello + "CDATA\r\n|S502 no\r\n|CHELO a\r\n|S250 a\r\n", connected + "#2 connect"},
		"a login":      {hello + "CAUTH LOGIN\r\n|S334 a\r\n|CDATA\r\n|S235 ok\r\n|" + envelope + "C.\r\n", connected + `publish [ann@a] ""`},
		"a recipient":  {hello + "CMAIL FROM:<>\r\nRCPT TO:<x>\r\nRCPT TO:<b@a>\r\nDATA\r\n|S250 ok\r\n501 no\r\n250 ok\r\n354 go\r\n|C.\r\n", connected + `publish [b@a] ""`},
		"TLS":          {"C\x16\x03\x01", errTLS.Error()},
		"STARTTLS":     {hello + "CSTARTTLS\r\n", errTLS.Error()},
		"BDAT":         {hello + "CBDAT 5 LAST\r\n", errChunking.Error()},
		"other server": {"SINFO {}\r\n", errNoSMTP.Error()},
	} {
		for _, size := range []int{1, 5, 1000} {
			if got := decode(c.script, size); got != c.want {
				t.Errorf("%s, in pieces of %d: got %s, want %s", name, size, got, c.want)
			}
		}
	}
}

func TestALongLineDoesNotHideOrFakeTheFinalDot(t *testing.T) {
	for _, length := range []int{maxFrameBytes - 2, maxFrameBytes - 1, maxFrameBytes, 2 * frame.MaxRead} {
		for _, end := range []string{"\r\n.\r\n", ".\r\n.\r\n"} {
			got := decode(hello+envelope+"C\r\n|C"+strings.Repeat("x", length)+end+"|S250 ok\r\n", 3*frame.MaxRead)
			if want := `#1 connect, publish [ann@a] "xxxxxxxxxxxxxxxxxxxx", #2 publish`; got != want {
				t.Errorf("a line of %d bytes before %q: got %s", length, end, got)
			}
		}
	}
}

func TestOnlyARefusedMailIsMarked(t *testing.T) {
	for text, want := range map[string]string{"!451": "451", "!nack": "", "text": ""} {
		d := wiretest.Driver{Codec: New()}
		for step := range strings.SplitSeq(hello+envelope+"C\r\n"+text+"\r\n.\r\n", "|") {
			if err := d.Send(directionOf(step), []byte(step[1:])); err != nil {
				t.Fatal(err)
			}
		}
		content, isWhole := strings.CutSuffix(d.Take(frame.FromClient), endOfData)
		if got := RefusalIn([]byte(content)); string(got) != want || !isWhole {
			t.Errorf("%s: the server gets %q", text, content)
		}
	}
}

func FuzzConversation(f *testing.F) {
	var script []byte
	for step := range strings.SplitSeq(hello+envelope+"C\r\n!451\r\n.\r\n|S451 later\r\n", "|") {
		script = append(append(script, byte(len(step)-1)<<1|byte(directionOf(step))), step[1:]...)
	}
	f.Add(script)
	f.Fuzz(func(_ *testing.T, script []byte) { (&wiretest.Driver{Codec: New()}).Play(script) })
}
