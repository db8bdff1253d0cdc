//go:build !linux || !(amd64 || arm64) || go1.28

package follow

// IsSupported is false for a newer Go too, whose runtime may lack the names that this package links to.
const IsSupported = false

// Start does nothing.
func Start() {}
