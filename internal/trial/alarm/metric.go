package alarm

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// readMetric applies a rule to a page in Prometheus's text format or in OpenMetrics. The rule holds if any of its series
// crosses the threshold.
func readMetric(a manifest.Alarm, page string, now time.Time) history.AlarmResult {
	parser := expfmt.NewTextParser(model.UTF8Validation)
	families, err := parser.TextToMetricFamilies(strings.NewReader(asTextFormat(page) + "\n"))
	if err != nil {
		return history.AlarmResult{State: history.AlarmFailed, Value: a.Path + " is not in Prometheus's text format: " + err.Error()}
	}
	result := history.AlarmResult{State: history.AlarmAbsent, Value: a.Path + " has no such series"}
	for _, series := range families[a.Metric].GetMetric() {
		if !hasLabels(series, a.Labels) {
			continue
		}
		if series.Gauge == nil && series.Counter == nil && series.Untyped == nil {
			return history.AlarmResult{State: history.AlarmFailed, Value: fmt.Sprintf("it is a %s, and only a gauge or a counter has one value", strings.ToLower(families[a.Metric].GetType().String()))}
		}
		value := series.GetGauge().GetValue() + series.GetCounter().GetValue() + series.GetUntyped().GetValue() // two of them are 0
		result = history.AlarmResult{State: history.AlarmSilent, Value: strconv.FormatFloat(value, 'f', -1, 64)}
		age := float64(now.UnixMilli())/1000 - value
		if a.Above != nil && value > *a.Above || a.Below != nil && value < *a.Below || a.OlderThan > 0 && age > a.OlderThan.Seconds() {
			result.State = history.AlarmHolds
			break
		}
	}
	return result
}

// sharedSyntax matches what both formats write alike: a sample up to its value, and the two types that have several series.
var sharedSyntax = regexp.MustCompile(`(?m)^(?:[^#\s{]*(?:\{(?:"(?:[^"\\\n]|\\.)*"|[^"}\n])*\})? \S+|# TYPE \S+ (?:summary|histogram)$)`)

// asTextFormat removes from a page in OpenMetrics what the text format lacks: exemplars, times in seconds, and more types.
func asTextFormat(page string) string {
	if !strings.HasSuffix(strings.TrimSpace(page), "# EOF") {
		return page
	}
	return strings.Join(sharedSyntax.FindAllString(page, -1), "\n")
}

func hasLabels(series *dto.Metric, wanted map[string]string) bool {
	for name, value := range wanted {
		if !slices.ContainsFunc(series.GetLabel(), func(l *dto.LabelPair) bool { return l.GetName() == name && l.GetValue() == value }) {
			return false
		}
	}
	return true
}
