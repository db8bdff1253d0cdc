// Package properties reads the history of a trial, and judges it.
//
// A history is everything that the harness observed in one trial, in one total order: the calls to
// the app and its answers, the traffic on each link, the faults, the end of the wait for the outbox,
// and the readings of the ledgers. [Read] and [Write] store it as JSON lines. [Judge] is pure: it
// needs no server, and gives the same verdict on every machine. [All] lists the properties.
//
// # The rules of soundness
//
// The checker may miss a bug, but every violation that it reports is a real bug:
//
//   - The checker validates the history first. An invalid history gets the verdict unknown, with the reason.
//     Examples are a ledger that was not read, an answer without a call, and a reply without a request. If a
//     rule panics, its verdict is unknown too.
//   - The overall verdict is the worst one: fail is worse than unknown, and unknown is worse than pass.
//   - Only the ledgers and the recorded traffic decide a verdict. The app's answer, ok or failed, proves
//     neither a lost event nor a ghost event.
//   - A loss needs evidence. Every fault must be healed, and every process that has work must be running.
//     Then either nothing was pending, or everything was healthy for ten times the delivery deadline. The
//     deadline is both a number of polls and a duration. The wait counts only from the time at which the
//     order is known to be committed.
//   - The recorded traffic is evidence too. If the broker acknowledged an event and no longer holds it, the
//     broker has lost it, and the relay has not.
//   - An event is a ghost if the harness never found its order in the database, and no commit can have
//     written the order. That means that no commit completed on a link of the app while the order was being
//     placed, and that no commit was left without an answer. An event is not a ghost if its order's row was
//     committed and later archived or deleted.
//   - The traffic does not show which row an event comes from. So a confirmed WAL position is a violation
//     only if it is beyond every transaction that the relay had received, from any slot, when it published
//     the event.
//   - A target never fails because of data that the harness cannot read. If a verdict depends on an
//     unreadable link, a message without an order, or a connection that bypasses the proxies, the verdict is
//     unknown.
//   - A trial passes only if it tested enough; see [Earned]. A fault-free run with empty ledgers, bypassed
//     proxies or unreadable events is unknown. A run in which a planned fault did not fire is unknown too.
//
// This package does not know which target it judges, injects no fault, and talks to no server.
package properties
