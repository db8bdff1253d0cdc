package supply

import (
	"testing"

	"github.com/outboxtest/outboxtest/internal/explain/diagnosis"
	"github.com/outboxtest/outboxtest/internal/onboard/service"
	"github.com/outboxtest/outboxtest/internal/onboard/watch"
)

func TestAProcessGetsThePortOnWhichItListens(t *testing.T) {
	for _, key := range []string{"app", "consumer"} {
		for _, want := range []int{3000, 0} {
			in := preparedInit(t, true, nil)
			if err := in.svc.Set(service.Consumer, "./receiver"); err != nil {
				t.Fatal(err)
			}
			in.svc.Draft.Manifest.App.Port = 0
			why := adapted(t, in, &watch.Findings{Failure: &diagnosis.Failure{}, FailedProgram: key, OtherPort: want})
			if got := in.svc.Draft.Manifest.Process(key).Port; got != want || (why == "") != (want == 0) {
				t.Errorf("%s gets %d (%q), want %d", key, got, why, want)
			}
		}
	}
}
