package broker

import (
	"path"
	"slices"
	"strings"
)

// Names are the topics of Kafka, or the queues of SQS, that a [Stream] is named for. A name with *
// is a pattern, and takes every topic that it fits.
type Names []string

// Name is the first of them.
func (n Names) Name() string { return n[0] }

// Topics are all of them, patterns included.
func (n Names) Topics() []string { return n }

// Plain are those that are no patterns.
func (n Names) Plain() []string {
	return slices.DeleteFunc(slices.Clone(n), func(name string) bool { return strings.Contains(name, "*") })
}

// Topic is the one to give to who publishes: the first without a pattern, or one that
// the first pattern takes.
func (n Names) Topic() string {
	if plain := n.Plain(); len(plain) > 0 {
		return plain[0]
	}
	return strings.ReplaceAll(n[0], "*", "event")
}

// Fits reports whether one of them takes a topic.
func (n Names) Fits(topic string) bool {
	return slices.ContainsFunc(n, func(name string) bool {
		// Of what has a meaning in a pattern, names of topics have nothing.
		fits, err := path.Match(name, topic)
		return err == nil && fits
	})
}
