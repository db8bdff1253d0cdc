// Package inside is the keeper: the process that holds the namespaces of package isolate.
//
// Each trial starts a keeper for each instance, and most of that start would go to initializing the harness's other packages. So
// the keeper runs in this package's init function. Go calls that early only while the package imports little: net, regexp and
// path/filepath each come after hundreds of other packages. The libraries for netlink and nftables import net, so it writes those
// few messages itself.
package inside

// EnvVar names the variable that makes a process the keeper.
const EnvVar = "OUTBOXTEST_KEEPER"

// CatchAllPort is the port of the listener that gets every connection. No service wants it for itself.
const CatchAllPort = 1

// NoTproxyEnvVar names the variable that makes the keeper act as on a kernel without tproxy.
const NoTproxyEnvVar = "OUTBOXTEST_NO_TPROXY"

// DirectMark is the mark of a socket whose connections are not redirected, in a namespace that uses NAT.
const DirectMark = 1

// MergedIn returns the path at which a layer shows its source with the changes.
func MergedIn(layer string) string { return layer + "/merged" }

// ChangesIn returns the upper folder of a layer's overlay.
func ChangesIn(layer string) string { return layer + "/changes" }

// SourceIn returns the path at which the layer of a volume shows its source alone.
func SourceIn(layer string) string { return layer + "/source" }

// OnlyFile follows [MergedIn] and [SourceIn] if the volume is a file. Such a volume is a copy, and no overlay.
const OnlyFile = "/file"
