package route

import (
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/footprint"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/manifest/fieldrule"
)

// Key is the field that makes two copies of a request the same request. The zero value stands for a request without one.
type Key struct {
	Kind        history.KeyKind
	Rule, Value string
}

func (k Key) String() string {
	return map[history.KeyKind]string{
		history.SureKey: "its key is " + k.Rule, history.GuessedKey: "its key seems to be " + k.Rule,
		history.ObservedKey: "the service has ignored a second copy", "": "it has no key",
	}[k.Kind]
}

var (
	signatureNamePattern  = lazyregexp.New(`(?i)signature|hmac|-sig$|verif-hash$|secret-token$`)
	deliveryHeaderPattern = lazyregexp.New(`(?i)^(svix|ce)-id$|(webhook|event|delivery|transmission|message)-(uu)?id$|-delivery$`)
	hookPathPattern       = lazyregexp.New(`(?i)hook|callback|/ipn\b|/notify\b`)
	eventIDNamePattern    = lazyregexp.New(`(?i)^(id|(event|notification|delivery|update)_?id)$`)
	providerEventPattern  = lazyregexp.New(`(?i)^(evt?|event|wh|ntf)[_-]`)
	paymentIDNamePattern  = lazyregexp.New(`(?i)^id$|(txn|transaction|payment|charge|message|intent|session)_?id$|reference$|_ref$|^(MessageSid|pspReference)$`)
	attemptIDNamePattern  = lazyregexp.New(`(?i)^(client_?)?(request|operation|command|mutation)_?(id|token)$|^client_?token$`)
)

// KeyOf finds the key of a request by the names of its fields. A header such as X-Request-Id is no sign, because it only serves tracing.
func KeyOf(r manifest.Request) Key {
	fields := fieldsOf(r)
	find := func(kind history.KeyKind, matches func(fieldrule.Field) bool) (key Key) {
		if i := slices.IndexFunc(fields, matches); i >= 0 {
			key = Key{kind, fields[i].Rule, fields[i].Value}
		}
		return key
	}
	if key := find(history.SureKey, isIdempotencyKey); key.Kind != "" {
		return key
	}
	isSigned := slices.ContainsFunc(fields, func(f fieldrule.Field) bool { return isHeader(f) && signatureNamePattern.MatchName(f.Name) })
	path, _, _ := strings.Cut(r.HTTP, "?")
	isHook := hookPathPattern.MatchString(path) && strings.HasPrefix(path, "POST ")
	ofEvent := map[bool]history.KeyKind{true: history.SureKey, false: history.GuessedKey}[isSigned]
	keys := []Key{find(ofEvent, func(f fieldrule.Field) bool { return isHeader(f) && deliveryHeaderPattern.MatchName(f.Name) })}
	if isEvent := slices.ContainsFunc(fields, isTypeOfEvent); isEvent && (isHook || isSigned) {
		key := find(ofEvent, func(f fieldrule.Field) bool { return isTopLevel(f) && eventIDNamePattern.MatchName(f.Name) })
		// A client may sign its calls too, and their id may be that of an account.
		if key.Rule == "body:$.id" && !isHook && !providerEventPattern.MatchString(key.Value) {
			key.Kind = history.GuessedKey
		}
		keys = append(keys, key)
	}
	if isHook { // a provider may report on one payment several times, so its id is less sure
		keys = append(keys, find(history.GuessedKey, func(f fieldrule.Field) bool {
			return !isHeader(f) && (eventIDNamePattern.MatchName(f.Name) || paymentIDNamePattern.MatchName(f.Name))
		}))
	}
	keys = append(keys, find(history.GuessedKey, func(f fieldrule.Field) bool { return isTopLevel(f) && attemptIDNamePattern.MatchName(f.Name) }))
	return append(lists.Keep(keys, func(k Key) bool { return k.Kind != "" }), Key{})[0]
}

func isIdempotencyKey(f fieldrule.Field) bool { return footprint.NamesIdempotencyKey(f.Name) }

func (e event) hasIdempotencyKey() bool { return slices.ContainsFunc(e.fields, isIdempotencyKey) }

// statedKeyOf applies the manifest's key key, which may be empty.
func statedKeyOf(r manifest.Request, stated string) (Key, error) {
	switch stated {
	case "":
		return KeyOf(r), nil
	case manifest.NoKey:
		return Key{}, nil
	}
	for _, f := range fieldsOf(r) {
		if strings.EqualFold(f.Rule, stated) {
			return Key{history.SureKey, stated, f.Value}, nil
		}
	}
	return Key{}, fmt.Errorf("its request has no %s, so correct its key key", stated)
}

// fieldsOf returns the values of the headers, and those of the body, the least nested first. The fields of a form and of the query
// count as those of a JSON body.
func fieldsOf(r manifest.Request) []fieldrule.Field {
	m := manifest.Message{Body: []byte(r.Body), Header: map[string][]string{}}
	for name, value := range r.Headers {
		m.Header[name] = []string{value}
	}
	fields := fieldrule.List(m)
	_, query, _ := strings.Cut(r.HTTP, "?")
	for pair := range strings.SplitSeq(query+"&"+r.Body, "&") {
		if name, value, _ := strings.Cut(pair, "="); formNamePattern.MatchString(name) && value != "" {
			plain, _ := url.QueryUnescape(value) // a broken escape only keeps the value from being found in a row
			fields = append(fields, fieldrule.Field{Rule: "body:$." + name, Name: name, Value: plain})
		}
	}
	slices.SortStableFunc(fields, func(a, b fieldrule.Field) int { return strings.Count(a.Rule, ".") - strings.Count(b.Rule, ".") })
	return fields
}

var formNamePattern = lazyregexp.New(`^\w+$`)

func isHeader(f fieldrule.Field) bool { return strings.HasPrefix(f.Rule, "header:") }

func isTopLevel(f fieldrule.Field) bool { return f.Rule == "body:$."+f.Name }

var eventTypeNamePattern = lazyregexp.New(`(?i)^(type|event|event_?(type|name)|topic|action)$`)

func isTypeOfEvent(f fieldrule.Field) bool {
	return isTopLevel(f) && eventTypeNamePattern.MatchName(f.Name)
}
