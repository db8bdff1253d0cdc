//go:build whole

package main

import "testing"

func TestSlowScripts(t *testing.T) { runScripts(t, "testdata/whole") }
