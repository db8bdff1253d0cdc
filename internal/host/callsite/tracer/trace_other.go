//go:build !(linux && amd64)

package tracer

const isSupported = false

func stopAtWrites() {}

func traceChild() (status int, hasRun bool) { return 0, false }
