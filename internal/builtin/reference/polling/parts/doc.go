// Package parts holds the code that the polling outbox shares with its mutants: connections, the retry loop, the
// stdio protocol, and the event. The logic that makes an outbox correct or wrong is not in this package. That
// logic is in app.go, relay.go and consumer.go of each target.
package parts
