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
// A pass does not prove that the outbox is correct.
// It means that a fault was injected at every crash point of the recorded runs,
// and that none of these faults caused a lost event, a ghost event or a duplicate effect.
package harness
