//go:build whole

package main

import (
	"testing"

	"github.com/outboxtest/outboxtest/internal/cli/exit"
)

func TestNothingIsLeftAfterAFinishedRun(t *testing.T) {
	checkNothingIsLeft(t, ending{"by itself", []string{"--sweep=false", "--explore-trials", "10"}, 0, exit.StatusPass})
}
