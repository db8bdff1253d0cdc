//go:build whole

package command

import "testing"

func TestSlowScripts(t *testing.T) { runScripts(t, "testdata/whole", true) }
