package target

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"syscall"
	"testing"

	"github.com/outboxtest/outboxtest/internal/host/engine"
	"github.com/outboxtest/outboxtest/internal/host/proc"
	"github.com/outboxtest/outboxtest/internal/host/rootfs"
	"github.com/outboxtest/outboxtest/targets"
)

func processOf(config targets.Container) *imageProcess {
	image := engine.Image{Entrypoint: []string{"tini"}, Command: []string{"serve"}, StopSignal: "SIGQUIT", Volumes: []string{"/app/node_modules", "/data"}}
	return &imageProcess{image: &unpackedImage{Image: image, folder: &rootfs.Folder{Path: "/image"}}, config: config}
}

func TestAnImagesCommandIsJoinedAsByAnEngine(t *testing.T) {
	for _, test := range []struct {
		entrypoint, arguments []string
		want                  string
	}{
		{nil, nil, "[tini serve]"}, {nil, []string{"work"}, "[tini work]"}, {[]string{"sh"}, nil, "[sh]"},
		{[]string{}, []string{"work"}, "[work]"}, {[]string{""}, []string{"work"}, "[work]"},
	} {
		if got := processOf(targets.Container{Entrypoint: test.entrypoint}).command(test.arguments); fmt.Sprint(got) != test.want {
			t.Errorf("%q and %q give %q", test.entrypoint, test.arguments, got)
		}
	}
}

func TestTheStopSignalOfAnImage(t *testing.T) {
	for given, want := range map[string]syscall.Signal{"": syscall.SIGQUIT, "int": syscall.SIGINT, "1": syscall.SIGHUP} {
		var s proc.Spec
		if processOf(targets.Container{StopSignal: given}).begin(&s, "", nil); s.StopSignal != want {
			t.Errorf("%q gives %v", given, s.StopSignal)
		}
	}
}

func TestAVolumeShowsTheImageThroughAMount(t *testing.T) {
	volumes := processOf(targets.Container{Mounts: map[string]string{"/app": t.TempDir(), "/run/docker.sock": os.DevNull}}).volumes()
	if got := fmt.Sprint(slices.Sorted(maps.Keys(volumes))); got != "[/app /app/node_modules]" || volumes["/app/node_modules"].Root != "/image" {
		t.Errorf("the volumes are %+v", volumes)
	}
}
