// Package wire puts the links of a trial behind an embedded Toxiproxy, and injects faults into them.
//
// A [Board] has one proxy for each link, and each proxy has one toxic of ours for each direction.
// The toxic buffers the bytes of a connection until a codec (a [frame.Conversation]) has decoded the
// next frame. It labels and numbers the exchange, matches it against the armed faults, and only then
// lets the frame pass. The bytes stay unchanged, except for addresses by which a broker would lead
// its clients past the proxy ([frame.Rewriter]).
//
// All of this happens under one lock, so the observations have one total order: a message that was
// observed before a fault did pass, and no message passed after the fault.
//
// What each kind of fault does to the connections is in effects.go.
package wire
