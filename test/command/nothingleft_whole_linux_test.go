//go:build whole

package command

import (
	"testing"
)

func TestNothingIsLeftAfterAFinishedRun(t *testing.T) {
	checkNothingIsLeft(t, ending{"by itself", []string{"--sweep=false", "--explore-trials", "10"}, 0, statusPass})
}
