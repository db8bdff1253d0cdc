package watch

import (
	"testing"

	"github.com/outboxtest/outboxtest/internal/explain/diagnosis"
)

func TestAProcessGetsThePortOnWhichItListens(t *testing.T) {
	for _, key := range []string{"app", "consumer"} {
		for want, listening := range map[int][]int{8080: {5005, 8080}, 3000: {3000, 9464}, 0: {3000, 14431}} {
			in := preparedInit(t, true, nil)
			if err := in.Set(Consumer, "./receiver"); err != nil {
				t.Fatal(err)
			}
			in.Draft.Manifest.App.Port = 0
			why := adapted(t, in, &Findings{Failure: &diagnosis.Failure{}, FailedProgram: key, otherPort: otherPort("14431", listening)})
			if got := in.Draft.Manifest.Process(key).Port; got != want || (why == "") != (want == 0) {
				t.Errorf("%s listens on %v and gets %d (%q), want %d", key, listening, got, why, want)
			}
		}
	}
}
