package faults

import (
	"slices"
	"testing"
)

func TestKindsByTrait(t *testing.T) {
	for name, c := range map[string]struct {
		condition func(Traits) bool
		want      []Kind
	}{
		"on a process": {func(t Traits) bool { return t.ActsOn == AProcess }, []Kind{Kill, Pause, Stop, KillChild, HangUp, Lag}},
		"on a link":    {func(t Traits) bool { return t.ActsOn == ALink }, []Kind{Cut, Hang, Hold, Silence, Refuse}},
		"on a server":  {func(t Traits) bool { return t.ActsOn == AServer }, []Kind{RestartServer, Failover, Elapse}},
		"by default":   {func(t Traits) bool { return t.Default }, []Kind{Kill, Cut, Hold, Silence, Pause, Stop, KillChild, HangUp, Lag, Refuse}},
		"at random":    {func(t Traits) bool { return t.Random }, []Kind{Kill, Cut, Hang, Refuse}},
		"incomplete":   {func(t Traits) bool { return t.About == "" || t.ActsOn == 0 }, nil},
	} {
		if got := KindsWhere(c.condition); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}

// Histories of newer releases may name kinds that this one does not know.
func TestAnUnknownKindHasNoTraits(t *testing.T) {
	for _, k := range []Kind{"", "earthquake"} {
		if k.Traits() != (Traits{}) || k.Validate() == nil {
			t.Errorf("%q has the traits %+v and the error %v", k, k.Traits(), k.Validate())
		}
	}
}
