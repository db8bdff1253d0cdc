//go:build whole

package e2e

import (
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/explain/diagnosis"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

func TestTheDoctorNamesTheMissingKeyOfAFormat(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		format    targets.Format
		what, fix string
	}{
		"no format":   {targets.Format{}, `the body is not JSON: it begins "\x1f\x8b`, "add gzip: true"},
		"only gzip":   {targets.Format{Gzip: true}, "the body is not JSON", "add registry: true to event.format, and the schema"},
		"no registry": {targets.Format{Gzip: true, Avro: "order.avsc"}, `cannot be read as Avro: the schema's value ends after 2`, "add registry: true"},
	} {
		if leftToWhole(name, "no registry") {
			continue
		}
		t.Run(name, func(t *testing.T) {
			target := avroTarget(t, "relay-writes-avro")
			target.Event.Format = c.format
			out := runDoctor(t, borrowSession(t), target)
			wrong := out.Wrong()
			if out.Verdict() != properties.UnknownResult || wrong == nil || wrong.Name != diagnosis.Understood ||
				!strings.Contains(wrong.What, c.what) || !strings.Contains(wrong.Mend, c.fix) {
				t.Errorf("want %q and %q in:\n%s", c.what, c.fix, stepsText(out.Steps))
			}
		})
	}
}
