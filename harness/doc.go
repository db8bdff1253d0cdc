// Package harness tests what happens to the events of a transactional outbox when processes die and
// connections break.
//
// It has two entry points. [Run] takes a target and returns a result, and needs no testing package.
// [Test] is a thin wrapper for go test:
//
//	func TestMain(m *testing.M) { harness.Main(m, target()) }
//
//	func TestOutbox(t *testing.T) { harness.Test(t, target(), harness.Options{}) }
//
// A reported failure is real: it comes with its evidence and with a scenario file that replays it.
// A pass is not a proof. It says that every crash point of the recorded runs was visited, and that
// no event was lost, invented or applied twice at those points.
package harness
