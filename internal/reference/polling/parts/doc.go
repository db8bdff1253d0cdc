// Package parts holds the code that the polling outbox shares with its mutants: connections, the retry loop, the
// stdio protocol, and the event. The decisions that make an outbox correct or wrong are not here. They are in
// app.go, relay.go and consumer.go of each target.
package parts
