package wire

import (
	"slices"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
)

// Of requests that are under way together, those before a fault's point are answered before it
// strikes, and the others never arrive. An answer that never comes does not keep it from striking.
func TestAPartOfABatchIsAnswered(t *testing.T) {
	for _, do := range []faults.Kind{faults.Cut, faults.Kill} {
		for first, heard := range map[string][]string{"publish|first": {"+"}, "publish|silent": nil} {
			t.Run(string(do)+" behind "+first, func(t *testing.T) {
				s := serve(t)
				tr := newTrial(t, faults.Fault{Do: do, At: point(t, `relay.0/broker "publish" #2 before`)})
				c := dial(t, tr.link(broker, s))
				c.send(first, "publish|second", "publish|third")
				c.want(heard...)
				if f := tr.wait(); f.Label != "publish" || f.RequestNumber != 2 {
					t.Errorf("it fired at %q #%d", f.Label, f.RequestNumber)
				}
				if do == faults.Kill {
					tr.CloseKilledInstanceConns(broker.Instance, false)
				}
				c.ended()
				if got := s.closed(); !slices.Equal(got, []string{first}) {
					t.Errorf("the server got %q", got)
				}
			})
		}
	}
}
