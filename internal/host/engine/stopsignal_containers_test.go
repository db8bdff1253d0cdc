//go:build containers

package engine

import "testing"

// A container's stop signal is that of its Spec, or else that of its image.
func TestContainerStopSignal(t *testing.T) {
	e := connect(t, "stop")
	for _, test := range []struct {
		name, imageSignal, specSignal string
		wantStatus                    int
	}{
		{name: "term", imageSignal: "SIGTERM", wantStatus: 7},
		{name: "image", imageSignal: "SIGQUIT", wantStatus: 8},
		{name: "spec", imageSignal: "SIGQUIT", specSignal: "SIGUSR1", wantStatus: 9},
	} {
		built, err := e.Build(t.Context(), dockerfileIn(t, "FROM "+image(), "STOPSIGNAL "+test.imageSignal))
		if err != nil {
			t.Fatal(err)
		}
		c := start(t, e, Spec{
			Name: test.name, Image: built, StopSignal: test.specSignal, PipeStdout: true,
			Entrypoint: shell(`trap 'exit 7' TERM; trap 'exit 8' QUIT; trap 'exit 9' USR1; echo up; while :; do sleep 0.01; done`),
		})
		read(t, c)
		if err := c.RequestStop(); err != nil {
			t.Fatal(err)
		}
		<-c.Done()
		if s := c.State(); s.Code != test.wantStatus {
			t.Errorf("%s: it %s, want the status %d", test.name, s, test.wantStatus)
		}
	}
}
