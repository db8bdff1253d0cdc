package isolate

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestAChrootHasTheImagesFilesAndTheMachinesNetwork(t *testing.T) {
	b := newImageBench(t)
	c, err := OpenChroot(t.Context(), ChrootOptions{SelfCommand: self, Folder: b.image.Folder, Layer: b.image.Layer, Env: []string{"PATH=/bin", "PGDATA=/data"}})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	mine := filepath.Join(b.owner, "mine")
	network, _ := os.Readlink("/proc/self/ns/net")
	for _, step := range []struct{ shared, want string }{{"/usr", "hidden"}, {b.owner, "mine"}} {
		if err := c.Share(step.shared); err != nil {
			t.Fatal(err)
		}
		said, err := c.Output(t.Context(), "sh", "-c", "echo $PATH$PGDATA; readlink /proc/self/ns/net; grep CapAmb /proc/self/status; cat "+mine+" 2>/dev/null || echo hidden")
		if got, want := strings.Join(strings.Fields(string(said)), " "), "/bin "+network+" CapAmb: 0000000000000000 "+step.want; got != want || err != nil {
			t.Errorf("got %s (%v)\nwant %s", got, err, want)
		}
	}
	if _, err := c.LookPath("no-such-server"); err == nil {
		t.Error("a missing program is found")
	}
}
