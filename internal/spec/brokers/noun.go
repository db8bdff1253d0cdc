package brokers

import "cmp"

// Noun is what a message calls the destination, for example "endpoint". The zero value is "broker". Every sentence that
// can be shown for a destination that is no broker takes the noun as an argument.
type Noun string

// String returns the noun without an article.
func (n Noun) String() string { return cmp.Or(string(n), "broker") }

// The returns the noun with its article, as in "the broker".
func (n Noun) The() string { return "the " + n.String() }

// The following phrases differ in more than the noun, because only a broker has a log that a user can read.

// LogHolds returns the phrase that goes before the events which the destination has.
func (n Noun) LogHolds() string {
	if n == "" {
		return "the broker's log holds"
	}
	return n.The() + " has accepted"
}

// IsInLog returns the phrase that follows an event which the destination has.
func (n Noun) IsInLog() string {
	if n == "" {
		return "is in the broker's log"
	}
	return "was accepted by " + n.The()
}

// NeverGotEvent returns the clause that follows an order whose event the destination lacks.
func (n Noun) NeverGotEvent() string {
	if n == "" {
		return "its event never reached the broker's log"
	}
	return n.The() + " never accepted its event"
}
