package alarm

import (
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

func TestOnlyASingleNullFalseOrZeroIsSilent(t *testing.T) {
	for want, rows := range map[history.AlarmState][][]any{
		history.AlarmSilent: {{nil}, {false}, {"0"}, {"0.00"}},
		history.AlarmHolds:  {{true}, {"1"}, {"-0.5"}, {"o1"}, {""}, {"0", nil}, {}},
	} {
		for _, row := range rows {
			if got := judgeRow(row).State; got != want {
				t.Errorf("%#v is %s, want %s", row, got, want)
			}
		}
	}
}

func TestAMetricIsComparedWithItsThreshold(t *testing.T) {
	const page = "# TYPE age gauge\nage{q=\"a\"} 3\nage{q=\"b\"} 30\nlast 1000\nnone NaN\n# TYPE took summary\ntook_sum 1\ntook_count 1"
	const openMetrics = `# TYPE build info
build_info{version="1"} 1
# TYPE errors counter
errors_total{q="a} # \"b"} 3 1060.5 # {trace_id="ab"} 99
# EOF
`
	for _, c := range []struct {
		rule manifest.Alarm
		page string
		want history.AlarmState
	}{
		{manifest.Alarm{Metric: "age", Above: new(10.0)}, page, history.AlarmHolds},
		{manifest.Alarm{Metric: "age", Above: new(30.0)}, page, history.AlarmSilent},
		{manifest.Alarm{Metric: "age", Above: new(10.0), Labels: map[string]string{"q": "a"}}, page, history.AlarmSilent},
		{manifest.Alarm{Metric: "age", Above: new(10.0), Labels: map[string]string{"q": "c"}}, page, history.AlarmAbsent},
		{manifest.Alarm{Metric: "age", Below: new(4.0)}, page, history.AlarmHolds},
		{manifest.Alarm{Metric: "last", OlderThan: 59 * time.Second}, page, history.AlarmHolds},
		{manifest.Alarm{Metric: "last", OlderThan: 61 * time.Second}, page, history.AlarmSilent},
		{manifest.Alarm{Metric: "none", Below: new(1.0)}, page, history.AlarmSilent},
		{manifest.Alarm{Metric: "errors_total", Above: new(2.0), Labels: map[string]string{"q": `a} # "b`}}, openMetrics, history.AlarmHolds},
		{manifest.Alarm{Metric: "errors_total", Above: new(3.0)}, openMetrics, history.AlarmSilent},
		{manifest.Alarm{Metric: "other", Above: new(0.0)}, page, history.AlarmAbsent},
		{manifest.Alarm{Metric: "took", Above: new(0.0)}, page, history.AlarmFailed},
		{manifest.Alarm{Metric: "age", Above: new(0.0)}, `{"status":"UP"}`, history.AlarmFailed},
	} {
		if got := readMetric(c.rule, c.page, time.Unix(1060, 0)); got.State != c.want {
			t.Errorf("%s: got %+v, want %s", manifest.DescribeAlarmRule(c.rule), got, c.want)
		}
	}
}

func TestAQueryGetsALaterTime(t *testing.T) {
	for sql, want := range map[string]string{
		"a < now() - interval '5m'":   "a < (now() + interval '90' second) - interval '5m'",
		"CURRENT_TIMESTAMP, NOW(6)":   "(CURRENT_TIMESTAMP + interval '90' second), (NOW(6) + interval '90' second)",
		"utc_timestamp(3) > x":        "(utc_timestamp(3) + interval '90' second) > x",
		"known(), current_timestamps": "known(), current_timestamps",
	} {
		if got := withLaterTime(sql, 90*time.Second); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
