// Package wire routes the connections of a trial through an embedded Toxiproxy, and injects faults into them.
//
// A [Board] has one proxy for each link, that is, for each pair of an instance and a server. Each proxy has one
// custom toxic (a Toxiproxy plugin) for each direction. The toxic buffers the bytes of a connection until a codec
// (a [frame.Conversation]) has decoded the next frame. Before it forwards the frame, the toxic labels and numbers
// the request and checks whether a fault must fire. The bytes stay unchanged, except for broker addresses that
// would let clients bypass the proxy ([frame.Rewriter]), for the waits of long polls while the clock skips
// ([frame.PollShortener]), and for refused requests and their replies ([frame.Refuser]).
//
// One lock covers all these steps, so all observations have one total order. That order shows exactly which
// messages the proxy forwarded before a fault blocked the traffic.
//
// The file effects.go defines what each kind of fault does to the connections, and serverfault.go what the proxies hold
// back while a fault acts on a server. The file leak.go checks that an outage, a hang or a pause lets nothing through.
package wire
