package stack

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/servers/server"
)

func TestAnImageThatIsNotUsedIsNamed(t *testing.T) {
	const named = "[the image redis:5 (no such image)]"
	for _, c := range []struct {
		wanted  string
		working []string
		want    string
	}{
		{"", []string{"machine"}, "machine []"},
		{"redis:5", []string{"redis:5", "machine"}, "redis:5 []"},
		{"redis:5", []string{"machine", "redis:7"}, "machine " + named},
		{"redis:5", []string{"redis:7"}, "redis:7 " + named},
		{"", []string{"redis:7"}, "redis:7 []"},
		{"redis:5", nil, "an error " + named},
	} {
		var opened string
		s := &Stack{images: serverImages{wantedByKind: map[string]string{"redis": c.wanted}}, options: Options{OpenImage: func(_ context.Context, name string) (*isolate.Chroot, error) {
			if opened = name; !slices.Contains(c.working, name) {
				return nil, errors.New("no such\nimage")
			}
			return &isolate.Chroot{}, nil
		}}}
		err := s.startAsLocalProcess(t.Context(), "redis", "redis:7", func(programs *isolate.Chroot) error {
			if programs != nil {
				return nil
			}
			if opened = "machine"; !slices.Contains(c.working, opened) {
				return &server.MissingError{Server: "Redis"}
			}
			return nil
		})
		if err != nil && strings.Contains(s.images.explain("redis", err).Error(), "the image redis:5: no such") {
			opened = "an error"
		}
		if got := fmt.Sprint(opened, " ", s.Differences()); got != c.want {
			t.Errorf("%q with %v gives %s, want %s", c.wanted, c.working, got, c.want)
		}
	}
}
