package faults

import (
	"fmt"
	"strconv"
	"strings"
)

// Server names one of the servers that an instance talks to.
type Server string

// Every trial has a database and a broker. The database has the name Postgres, whatever its kind.
const (
	Postgres Server = "postgres"
	Broker   Server = "broker"
)

// DatabaseAlias is another way to write [Postgres], as in relay.0/database.
const DatabaseAlias = "database"

// ServerNamed returns the server that a user means by the name.
func ServerNamed(name string) Server {
	if name == DatabaseAlias {
		return Postgres
	}
	return Server(name)
}

// Any is the wildcard index of an [Instance], written "*". It matches every replica of a role.
const Any = -1

// Instance names one process of a role: relay.0. With Index [Any] it names
// every replica of the role: relay.*.
type Instance struct {
	Role  string
	Index int
}

func (i Instance) String() string {
	if i.Index == Any {
		return i.Role + ".*"
	}
	return i.Role + "." + strconv.Itoa(i.Index)
}

// Matches reports whether other is the instance i. If i has the index [Any], every replica of its role matches.
func (i Instance) Matches(other Instance) bool {
	return i.Role == other.Role && (i.Index == Any || i.Index == other.Index)
}

// MarshalText writes the instance as relay.0 or relay.*.
func (i Instance) MarshalText() ([]byte, error) { return []byte(i.String()), nil }

// UnmarshalText reads what [Instance.MarshalText] writes.
func (i *Instance) UnmarshalText(text []byte) error { return unmarshal(i, text, ParseInstance) }

// unmarshal parses text into a value. It leaves the value unchanged if the text is invalid.
func unmarshal[T any](into *T, text []byte, parse func(string) (T, error)) error {
	parsed, err := parse(string(text))
	if err == nil {
		*into = parsed
	}
	return err
}

// ParseInstance reads relay.0, relay.* or consumers.billing.0.
func ParseInstance(text string) (Instance, error) {
	dot := strings.LastIndexByte(text, '.')
	role, index := text[:max(dot, 0)], text[dot+1:]
	if !Role(role).IsValid() {
		return Instance{}, fmt.Errorf("%q is not an instance: want ROLE.INDEX, such as relay.0 or relay.*", text)
	}
	if index == "*" {
		return Instance{Role: role, Index: Any}, nil
	}
	n, err := strconv.Atoi(index)
	if err != nil || n < 0 || strconv.Itoa(n) != index {
		return Instance{}, fmt.Errorf("%q is not an instance: the index after the dot is a whole number from 0, or *", text)
	}
	return Instance{Role: role, Index: n}, nil
}

// Link names the connections between one instance and one server:
// relay.0/postgres.
type Link struct {
	Instance
	Server Server
}

func (l Link) String() string { return l.Instance.String() + "/" + string(l.Server) }

// Matches reports whether other is the link l. If l has the index [Any], the link of every replica to that server
// matches.
func (l Link) Matches(other Link) bool {
	return l.Server == other.Server && l.Instance.Matches(other.Instance)
}

// MarshalText writes the link as relay.0/postgres.
func (l Link) MarshalText() ([]byte, error) { return []byte(l.String()), nil }

// UnmarshalText reads what [Link.MarshalText] writes.
func (l *Link) UnmarshalText(text []byte) error { return unmarshal(l, text, ParseLink) }

// ParseLink reads relay.0/postgres or relay.*/broker.
func ParseLink(text string) (Link, error) {
	instance, server, ok := strings.Cut(text, "/")
	if !ok {
		return Link{}, fmt.Errorf("%q is not a link: want INSTANCE/SERVER, such as relay.0/postgres", text)
	}
	i, err := ParseInstance(instance)
	if err != nil {
		return Link{}, err
	}
	switch s := ServerNamed(server); s.Base() {
	case Postgres, Broker:
		return Link{Instance: i, Server: s}, nil
	}
	return Link{}, fmt.Errorf("%q is not a link: the server is postgres or broker, not %q", text, server)
}

// Moment is a stage of one request and its reply: before, unanswered or after.
type Moment string

// These are the stages at which a fault can fire. A message that gets no reply has no Unanswered stage. A message
// that the server sends without a request has only the stages Before and After.
const (
	// Before means that the proxy has received the whole request, but the server has not.
	Before Moment = "before"
	// Unanswered means that the server has processed the request, and the proxy withholds the reply.
	Unanswered Moment = "unanswered"
	// After means that the client has received the reply.
	After Moment = "after"
)

// Point identifies one stage of one exchange (a request with its reply). N selects the Nth exchange on that
// link that has the label and fits Of and For. The count starts at 1, and a restart does not reset it.
type Point struct {
	Link   Link
	Label  string
	N      int
	Moment Moment
	// Of selects the commits or the rollbacks whose transaction has made this access, whatever else it has done.
	Of Access
	// For is the token of a call to the app, such as o1 or pay(o2). The count then starts at that call, and not with the
	// trial. A fault that hits the exchange of another order has not been exercised.
	For string
}

// Meaning returns the words for the exchanges that the point counts, such as "commit" of "insert orders" for o1.
func (p Point) Meaning() string {
	text := strconv.Quote(p.Label)
	if !p.Of.IsZero() {
		text += " of " + strconv.Quote(p.Of.String())
	}
	if p.For != "" {
		text += " for " + p.For
	}
	return text
}

// Exchange returns the point without its moment.
func (p Point) Exchange() string {
	return p.Link.String() + " " + p.Meaning() + " #" + strconv.Itoa(p.N)
}

func (p Point) String() string {
	return p.Exchange() + " " + string(p.Moment)
}

// MarshalText writes the point as relay.0/postgres "update outbox" #1 unanswered.
func (p Point) MarshalText() ([]byte, error) { return []byte(p.String()), nil }

// UnmarshalText reads what [Point.MarshalText] writes.
func (p *Point) UnmarshalText(text []byte) error { return unmarshal(p, text, ParsePoint) }

// ParsePoint parses a line of the form LINK "LABEL" of "VERB TABLE" for CALL #N MOMENT. The parts with of, for and # are
// optional, and N defaults to 1. An error says which part of the text is wrong and what was expected.
func ParsePoint(text string) (Point, error) {
	const form = `want LINK "LABEL" #N MOMENT, such as relay.0/postgres "update outbox" #1 unanswered`
	link, rest, ok := strings.Cut(strings.TrimSpace(text), " ")
	if !ok {
		return Point{}, fmt.Errorf("%q is not a point: %s", text, form)
	}
	p := Point{N: 1}
	var err error
	if p.Link, err = ParseLink(link); err != nil {
		return Point{}, fmt.Errorf("point %q: %w", text, err)
	}
	rest = strings.TrimSpace(rest)
	quoted, err := strconv.QuotedPrefix(rest)
	if err != nil {
		return Point{}, fmt.Errorf("%q is not a point: the label is in double quotes; %s", text, form)
	}
	if p.Label, err = strconv.Unquote(quoted); err != nil || p.Label == "" {
		return Point{}, fmt.Errorf("%q is not a point: its label cannot be read; %s", text, form)
	}
	l := faultParser{unparsed: rest[len(quoted):]}
	if err := l.parseMeaning(&p); err != nil {
		return Point{}, fmt.Errorf("point %q: %w", text, err)
	}
	fields := strings.Fields(l.unparsed)
	if len(fields) == 2 && strings.HasPrefix(fields[0], "#") {
		n, err := strconv.Atoi(fields[0][1:])
		if err != nil || n < 1 {
			return Point{}, fmt.Errorf("point %q: the occurrence %s is not a whole number from 1", text, fields[0])
		}
		p.N, fields = n, fields[1:]
	}
	if len(fields) != 1 {
		return Point{}, fmt.Errorf("%q is not a point: %s", text, form)
	}
	switch p.Moment = Moment(fields[0]); p.Moment {
	case Before, Unanswered, After:
		return p, nil
	}
	return Point{}, fmt.Errorf("point %q: the moment is before, unanswered or after, not %q", text, fields[0])
}
