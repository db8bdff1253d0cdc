package brokerkey

import (
	"regexp"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// fitStream fits the stream and the subjects of NATS.
func (f *fitter) fitStream() {
	b := &f.Broker
	events := f.uses.with(frame.Published).where(func(u Use) bool {
		return u.Role != faults.Consumer && !f.uses.with(frame.Called).has(u.Name)
	})
	for _, u := range f.uses.with(frame.Conflicted).where(func(u Use) bool { return u.Name == b.ExistingStream }) {
		f.explain(u, true, "creates the stream %q with other settings than outboxtest had created it with", u.Name)
		b.Stream, b.ExistingStream = u.Name, ""
		return
	}
	if own, found := f.findOwnStream(events); found {
		if own.Name != b.Stream {
			// The server refuses a stream whose subjects the trial's stream has.
			f.explain(own, b.Stream == "" && len(b.Topics) > 0, "creates the stream %q for %s", own.Name, quoteAll(subjectsOf(own)))
			b.Stream, b.ExistingStream, b.Topics = own.Name, "", subjectsOf(own)
		}
		return
	}
	// The built-in consumer asks for the manifest's stream until the target has created it.
	missing := f.uses.missing().where(func(u Use) bool {
		return u.Name != b.ExistingStream && (u.Name != b.Stream || u.Role != faults.Consumer)
	})
	if streams := missing.ofKind(frame.Stream); len(streams) > 0 && b.ExistingStream == "" {
		f.explainMissing(streams[0], true)
		b.Stream, b.ExistingStream = "", streams[0].Name
	}
	if b.Stream != "" {
		return // only the target can change the subjects of its stream
	}
	listed := slices.Clone(b.Topics)
	for _, u := range slices.Concat(events, missing.ofKind(frame.Subject)) {
		if brokers.MatchesSubject(listed, u.Name) || strings.HasPrefix(u.Name, brokers.GeneratedPrefix) || brokers.Of(b.Kind).CheckTopic(u.Name) != nil {
			continue
		}
		if pattern := withoutIDs(u.Name); !brokers.MatchesSubject(b.Topics, pattern) {
			// The server refuses a stream with two subjects that overlap.
			b.Topics = append(slices.DeleteFunc(b.Topics, func(s string) bool { return brokers.MatchesSubject([]string{pattern}, s) }), pattern)
			if u.Use == frame.Published {
				f.explain(u, missing.has(u.Name), "published to the subject %q, which no stream stores", u.Name)
			} else {
				f.explain(u, true, "asked for a stream with the subject %q, and there is none", u.Name)
			}
		}
	}
}

// findOwnStream returns the stream that the target creates for its events. Before the first event, that is taken to
// be the stream in the manifest, or else the first one.
func (f *fitter) findOwnStream(events Uses) (Use, bool) {
	streams := f.uses.with(frame.Declared).where(func(u Use) bool {
		return u.Name != f.Broker.ExistingStream && !strings.HasPrefix(u.Name, brokers.GeneratedPrefix)
	})
	if len(events) > 0 {
		streams = streams.where(func(s Use) bool {
			return s.Name == f.Broker.Stream && len(s.Subjects) == 0 || slices.ContainsFunc(events, func(e Use) bool { return brokers.MatchesSubject(subjectsOf(s), e.Name) })
		})
	}
	if len(streams) == 0 {
		return Use{}, false
	}
	return streams[max(0, slices.IndexFunc(streams, func(s Use) bool { return s.Name == f.Broker.Stream }))], true
}

// subjectsOf returns the subjects of a stream. The server's default is the stream's name.
func subjectsOf(stream Use) []string {
	if len(stream.Subjects) == 0 {
		return []string{stream.Name}
	}
	return stream.Subjects
}

// idPattern matches a token that differs from event to event: a number, an order's or a customer's token, or a long
// id with a digit, such as a UUID. It does not match a version, such as v1.
var idPattern = regexp.MustCompile(`^([oc]?[0-9]+|[[:alnum:]_-]{16,})$`)

// withoutIDs returns the subject with a wildcard in place of each id. The first token stays, because a stream for
// "*.>" would also store the server's own API.
func withoutIDs(subject string) string {
	first, rest, found := strings.Cut(subject, ".")
	if !found {
		return subject
	}
	tokens := strings.Split(rest, ".")
	for i, token := range tokens {
		if idPattern.MatchString(token) && strings.ContainsAny(token, "0123456789") {
			tokens[i] = "*"
		}
	}
	return first + "." + strings.Join(tokens, ".")
}
