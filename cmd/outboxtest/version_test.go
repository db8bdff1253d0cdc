package main

import (
	"runtime/debug"
	"testing"
)

func TestVersion(t *testing.T) {
	commit := debug.BuildSetting{Key: "vcs.revision", Value: "31dad7e0aca144f90ca89d6d63b08a8a37aa0f21"}
	for want, info := range map[string]debug.BuildInfo{
		"v1.2.0": {Main: debug.Module{Version: "v1.2.0"}, Settings: []debug.BuildSetting{commit}},
		"31dad7e0aca144f90ca89d6d63b08a8a37aa0f21":       {Main: debug.Module{Version: "(devel)"}, Settings: []debug.BuildSetting{commit, {Key: "vcs.modified", Value: "false"}}},
		"31dad7e0aca144f90ca89d6d63b08a8a37aa0f21+dirty": {Settings: []debug.BuildSetting{commit, {Key: "vcs.modified", Value: "true"}}},
		"(devel)": {Main: debug.Module{Version: "(devel)"}},
	} {
		if got := versionFromBuildInfo(&info); got != want {
			t.Errorf("the version is %q, want %q", got, want)
		}
	}
}
