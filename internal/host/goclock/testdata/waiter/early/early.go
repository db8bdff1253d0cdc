// Package early is initialized before package os, because its path comes first.
package early

import "time"

var Start = time.Now()
