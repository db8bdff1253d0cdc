package harness

import (
	"fmt"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/properties"
)

// logOfTest collects what a test logs.
type logOfTest struct {
	testing.TB
	text strings.Builder
}

func (l *logOfTest) Log(args ...any)                 { fmt.Fprintln(&l.text, args...) }
func (l *logOfTest) Logf(format string, args ...any) { l.Log(fmt.Sprintf(format, args...)) }

func TestAQuickTestLogsWhatItLeftOut(t *testing.T) {
	for _, quick := range []*Quick{{CellsLeft: 40}, nil} {
		log, isQuick := &logOfTest{TB: t}, quick != nil
		reportToTest(log, Result{Target: "polling", Verdict: properties.Pass, Quick: quick, Properties: []Property{
			{Name: properties.SurvivesSilentConnections, Claimed: true, Verdict: properties.Pass, Untested: isQuick},
		}})
		for _, part := range []string{"in a quick run", "left at least 40 cells", "survives-silent-connections: not tested"} {
			if strings.Contains(log.text.String(), part) != isQuick {
				t.Errorf("quick %t: the log is wrong about %q:\n%s", isQuick, part, &log.text)
			}
		}
	}
}
