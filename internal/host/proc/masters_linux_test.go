package proc

import "testing"

func TestAStopSparesOnlyForkedWorkers(t *testing.T) {
	const child = `trap "echo stopped; exit" TERM; trap "echo spared; exit" USR1; echo ready; while :; do sleep 0.01; done`
	// A second worker makes a pool in both cases. It ends with its master.
	const worker = `(while kill -0 $$ 2>/dev/null; do sleep 0.01; done) & `
	for start, want := range map[string]string{"(" + child + ")": "spared", "sh -c '" + child + "'": "stopped"} {
		script := `trap 'sleep 0.2; kill -USR1 $!; wait $!; exit' TERM; ` + worker + start + " & wait"
		p := begin(t, Spec{Name: "pool", Argv: []string{"sh", "-c", script}, PipeStdout: true})
		if _, err := p.ReadLine(t.Context()); err != nil {
			t.Fatal(err)
		}
		if err := p.RequestStop(); err != nil {
			t.Fatal(err)
		}
		if line, err := p.ReadLine(t.Context()); err != nil || line.Text != want {
			t.Errorf("got %q and %v, want %q", line.Text, err, want)
		}
	}
}
