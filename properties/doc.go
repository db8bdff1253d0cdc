// Package properties reads the history of a trial, and judges it.
//
// A history is everything that the harness observed in one trial, in one total order: the calls to
// the app and its answers, the traffic on each link, the faults, the end of the wait for the outbox,
// and the readings of the ledgers. [Read] and [Write] store it as JSON lines. [Judge] is pure: it
// needs no server, and gives the same verdict on every machine. [All] lists the properties.
//
// # The rules of soundness
//
// The checker may miss a bug, but what it reports is a bug:
//
//   - The checker validates the history first. An invalid history gets the verdict unknown, with the
//     reason. Examples are a ledger that was not read, an answer without a call, and a reply without
//     a request. A rule that panics gives unknown, too.
//   - Fail outranks unknown, and unknown outranks pass.
//   - The ledgers and the wire decide. The app's answer, ok or failed, proves neither a loss nor a ghost.
//   - A loss needs evidence. Every fault must be healed, and every process that has work must be
//     running. Then either nothing was pending, or everything was healthy for ten times the delivery
//     deadline, in polls and in time. All of that counts from when the order is known to be committed.
//   - The wire is a ledger too. If the broker acknowledged an event and no longer holds it, the broker
//     has lost it, and the relay has not.
//   - An event is a ghost if no reading of the whole trial finds its order, and no commit can have
//     written the order. That means that no commit completed on a link of the app while the order was
//     being placed, and that no commit was left without an answer. A row that is archived or deleted
//     later does not make a ghost.
//   - The wire does not show which row an event comes from. So a confirmed position is a violation only
//     if it is beyond every transaction that the relay had received, from any slot, when it published
//     the event.
//   - What the harness cannot read never fails a target. If a verdict depends on an unreadable link, a
//     message without an order, or a connection that bypasses the proxies, it is unknown.
//   - A pass must be earned; see [Earned]. A fault-free run with empty ledgers, bypassed proxies or
//     unreadable events is unknown. So is a run in which a planned fault did not fire.
//
// This package does not know which target it judges, injects no fault, and talks to no server.
package properties
