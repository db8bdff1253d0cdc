package kafkawire

import (
	"bytes"
	"fmt"
	"reflect"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// fill gives every field of a message a value, and every list two elements.
func fill(v reflect.Value) {
	if tags, ok := v.Addr().Interface().(*kmsg.Tags); ok {
		tags.Set(99, []byte("later"))
		return
	}
	switch v.Kind() {
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		fill(v.Elem())
	case reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 2, 2))
		for i := range v.Len() {
			fill(v.Index(i))
		}
	case reflect.Array:
		for i := range v.Len() {
			fill(v.Index(i))
		}
	case reflect.Struct:
		for i := range v.NumField() {
			if v.Type().Field(i).Name != "Version" {
				fill(v.Field(i))
			}
		}
	case reflect.String:
		v.SetString("broker")
	case reflect.Bool:
		v.SetBool(true)
	case reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64:
		v.SetInt(3)
	case reflect.Uint8, reflect.Uint16, reflect.Uint32:
		v.SetUint(3)
	case reflect.Float64:
		v.SetFloat(3)
	default:
		panic("no value for " + v.Type().String())
	}
}

// addresses calls do with each address in a message: what has a host and a port.
func addresses(v reflect.Value, do func(host, port reflect.Value)) {
	switch v.Kind() {
	case reflect.Pointer:
		if !v.IsNil() {
			addresses(v.Elem(), do)
		}
	case reflect.Slice:
		for i := range v.Len() {
			addresses(v.Index(i), do)
		}
	case reflect.Struct:
		if host, port := v.FieldByName("Host"), v.FieldByName("Port"); host.IsValid() && port.IsValid() {
			do(host, port)
		}
		for _, field := range v.Fields() {
			addresses(field, do)
		}
	}
}

// TestEveryResponse sends every version of every response that there is through
// the proxy. Those that tell a client where to connect tell it the proxy's address
// and are the same in all else; the others pass as they are.
func TestEveryResponse(t *testing.T) {
	// Addresses that no client connects to by itself.
	others := map[kmsg.Key]string{
		kmsg.Vote:                  "of controllers, who ask each other",
		kmsg.BeginQuorumEpoch:      "of controllers, who ask each other",
		kmsg.EndQuorumEpoch:        "of controllers, who ask each other",
		kmsg.FetchSnapshot:         "of controllers, who ask each other",
		kmsg.UpdateRaftVoter:       "of controllers, who ask each other",
		kmsg.DescribeQuorum:        "of controllers, shown to a human",
		kmsg.StreamsGroupHeartbeat: "of the applications themselves",
		kmsg.StreamsGroupDescribe:  "of the applications themselves",
	}
	// The library reads tagged fields in versions that do not have them yet.
	since := map[kmsg.Key]int16{kmsg.Produce: 10, kmsg.Fetch: 16}
	changed := map[string]bool{}
	for key := kmsg.Key(0); key <= kmsg.MaxKey; key++ {
		for version := int16(0); version <= key.Response().MaxVersion(); version++ {
			name := fmt.Sprintf("%s v%d", key.Name(), version)
			response := key.Response()
			fill(reflect.ValueOf(response).Elem())
			said := answer(7, version, response)
			before := bytes.Clone(said.f)
			q := request{apiKey: key, version: version}
			want, _, err := q.decodeResponse(before)
			if err != nil {
				t.Fatalf("%s before: %v", name, err)
			}
			tells := false
			addresses(reflect.ValueOf(want), func(host, port reflect.Value) {
				if host.String() == "" || others[key] != "" || version < since[key] {
					return // what a version does not have is empty when it is read
				}
				tells = true
				host.SetString("127.0.0.1")
				port.SetInt(19092)
			})

			c := fresh()
			c.Rewrite(frame.FromClient, ask(7, version, key.Request()).f)
			after := c.Rewrite(frame.FromServer, said.f)
			if !bytes.Equal(said.f, before) {
				t.Fatalf("%s: the bytes that were given are changed", name)
			}
			if !tells {
				if len(after) != len(before) || &after[0] != &said.f[0] {
					t.Errorf("%s has nothing to change and does not pass as it is", name)
				}
				continue
			}
			changed[key.Name()] = true
			if n, err := c.Split(frame.FromServer, after); n != len(after) || err != nil {
				t.Errorf("%s after: Split = %d, %v; want %d", name, n, err, len(after))
			}
			if got, _, err := q.decodeResponse(after); err != nil || !reflect.DeepEqual(got, want) {
				t.Errorf("%s after: %v\n%+v\nwant\n%+v", name, err, got, want)
			}
		}
	}
	if len(changed) != 7 {
		t.Errorf("changed were only %v", changed)
	}
}

func TestWhatIsKeptBack(t *testing.T) {
	big := bytes.Repeat([]byte("x"), 3*frame.MaxRead)
	for _, c := range []struct {
		name    string
		request said
		answer  said
		kept    bool // until the whole of it is here
	}{
		{"a fetch that cannot tell addresses", ask(1, 15, &kmsg.FetchRequest{}), answer(1, 15, fetched(0, big...)), false},
		{"a fetch that can", ask(1, 16, &kmsg.FetchRequest{}), answer(1, 16, fetched(0, big...)), true},
		{"metadata of the proxy's own address", ask(1, 13, &kmsg.MetadataRequest{}), answer(1, 13, metadata("127.0.0.1", 19092)), true},
		{"a coordinator that was not found", ask(1, 3, &kmsg.FindCoordinatorRequest{}), answer(1, 3, &kmsg.FindCoordinatorResponse{ErrorCode: 15, Port: -1}), true},
		{"a version that is not known", raw(frame.FromClient, "\x00\x03\x00\x63\x00\x00\x00\x01"), raw(frame.FromServer, "\x00\x00\x00\x01and more"), false},
		{"what cannot be read", ask(1, 13, &kmsg.MetadataRequest{}), raw(frame.FromServer, "\x00\x00\x00\x01and more"), true},
		{"an answer to nothing", ask(1, 13, &kmsg.MetadataRequest{}), raw(frame.FromServer, "\x00\x00\x00\x02and more"), false},
	} {
		t.Run(c.name, func(t *testing.T) {
			talk := fresh()
			for i := range c.request.f {
				if got := talk.Rewrite(frame.FromClient, c.request.f[i:i+1]); len(got) != 1 {
					t.Fatalf("a byte of the request becomes %q", got)
				}
			}
			f := c.answer.f
			var out []byte
			for _, end := range []int{3, 7, 9, len(f) - 1, len(f)} {
				out = append(out, talk.Rewrite(frame.FromServer, f[len(out)+talk.addressRewriter.editor.BufferedLen():end])...)
				want := end
				if end < minResponseBytes || c.kept && end < len(f) {
					want = 0
				}
				if len(out) != want {
					t.Fatalf("%d bytes of %d have passed when %d have arrived, want %d", len(out), len(f), end, want)
				}
			}
			if !bytes.Equal(out, f) {
				t.Error("it does not pass as it is")
			}
		})
	}
}

func TestRest(t *testing.T) {
	c := fresh()
	decoded := answer(0, 13, metadata("broker", 9092)).f
	c.Rewrite(frame.FromClient, ask(0, 13, &kmsg.MetadataRequest{}).f)
	if got := c.Rewrite(frame.FromServer, decoded[:20]); len(got) != 0 {
		t.Errorf("passed: %q", got)
	}
	if got := c.Rest(frame.FromClient); len(got) != 0 {
		t.Errorf("of the client is left %q", got)
	}
	if got := c.Rest(frame.FromServer); !bytes.Equal(got, decoded[:20]) {
		t.Errorf("left is %q, want %q", got, decoded[:20])
	}
	if got := c.Rest(frame.FromServer); len(got) != 0 {
		t.Errorf("left is still %q", got)
	}
}

// TestLost: a stream that cannot be followed passes, and so does what was kept back.
func TestLost(t *testing.T) {
	decoded := answer(0, 13, metadata("broker", 9092)).f
	for name, hello := range map[string][]byte{
		"TLS":         []byte("\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03\x00"),
		"bare tokens": ask(1, 0, &kmsg.SASLHandshakeRequest{Mechanism: "PLAIN"}).f,
	} {
		t.Run(name, func(t *testing.T) {
			c := fresh()
			c.Rewrite(frame.FromClient, ask(0, 13, &kmsg.MetadataRequest{}).f)
			c.Rewrite(frame.FromServer, decoded[:20])
			c.Rewrite(frame.FromClient, hello)
			if got := c.Rewrite(frame.FromServer, decoded[20:]); !bytes.Equal(got, decoded) {
				t.Errorf("got %q, want %q", got, decoded)
			}
			if _, err := c.Read(frame.FromClient, hello); err == nil {
				t.Error("Read is no error")
			}
		})
	}
	c := fresh()
	c.Rewrite(frame.FromClient, ask(0, 13, &kmsg.MetadataRequest{}).f)
	for _, p := range []string{"HTTP", "/1.1 400 Bad Request", string(decoded)} {
		want := p
		if p == "HTTP" {
			want = ""
		} else if p[0] == '/' {
			want = "HTTP" + p
		}
		if got := c.Rewrite(frame.FromServer, []byte(p)); string(got) != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestAddress(t *testing.T) {
	for _, addr := range []string{"", "localhost", "localhost:http", "localhost:65536"} {
		c := New()
		c.SetProxyAddress(addr)
		if _, err := c.Split(frame.FromClient, nil); err == nil {
			t.Errorf("%q is taken for an address", addr)
		}
		c.Rewrite(frame.FromClient, ask(0, 13, &kmsg.MetadataRequest{}).f)
		if decoded := answer(0, 13, metadata("broker", 9092)).f; !bytes.Equal(c.Rewrite(frame.FromServer, decoded), decoded) {
			t.Errorf("%q is told to clients", addr)
		}
	}
	c := New()
	if c.SetProxyAddress("[::1]:80"); c.addressRewriter.proxyHost != "::1" || c.addressRewriter.proxyPort != 80 || c.addressRewriter.proxyAddressErr != nil {
		t.Errorf("an IPv6 address is %q, %d, %v", c.addressRewriter.proxyHost, c.addressRewriter.proxyPort, c.addressRewriter.proxyAddressErr)
	}
}
