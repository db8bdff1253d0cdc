package manifest

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/yamlfile"
)

// Alarm is the rule that pages somebody when events stop. Exactly one of SQL, Health and Metric is set. See
// docs/guides/alarm.md.
type Alarm struct {
	// SQL is a query. The alarm fires if it returns a row, unless that row is one NULL, false or zero.
	SQL string `yaml:"sql,omitempty"`
	// Health is a path on Role. The alarm fires if an instance does not answer with a 2xx.
	Health string `yaml:"health,omitempty"`
	// Metric is the name of a Prometheus metric that Role serves at Path. Labels selects some of its series.
	Metric string            `yaml:"metric,omitempty"`
	Labels map[string]string `yaml:"labels,omitempty"`
	// A metric has one of these thresholds. OlderThan is for a metric whose value is a Unix time in seconds.
	Above     *float64      `yaml:"above,omitempty"`
	Below     *float64      `yaml:"below,omitempty"`
	OlderThan time.Duration `yaml:"older-than,omitempty"`
	// Absent is [AbsentFires] if the team is also paged when no instance serves the metric.
	Absent string `yaml:"absent,omitempty"`
	// Role serves Health or Metric. The default is the role that publishes.
	Role string `yaml:"role,omitempty"`
	// Port replaces the role's own port, for a role that has a network of its own.
	Port int `yaml:"port,omitempty"`
	// Path is where the role serves its metrics. The default is /metrics.
	Path string `yaml:"path,omitempty"`
	// For is how long the condition must hold before the alarm fires.
	For time.Duration `yaml:"for,omitempty"`
	// Within is how long an event may wait until the alarm fires. The rules in Or share it.
	Within time.Duration `yaml:"within,omitempty"`
	// Or lists further rules. The alarm fires if any rule does.
	Or []Alarm `yaml:"or,omitempty"`
}

// AbsentFires is the only value of [Alarm.Absent].
const AbsentFires = "fires"

// A trial reads the alarm for up to twice its time, in steps of at most two seconds.
const minAlarmTime, maxAlarmTime = time.Second, time.Hour

var metricNamePattern = lazyregexp.New(`^[a-zA-Z_:][a-zA-Z0-9_:]*$`)

// AlarmRules returns the manifest's alarm and the rules of its key "or", with their defaults. It returns nil without an alarm.
func AlarmRules(m Manifest) (rules []Alarm) {
	if m.Alarm == nil {
		return nil
	}
	publisher := RoleRelay
	if m.Relay.InApp {
		publisher = RoleApp
	}
	for _, rule := range append([]Alarm{*m.Alarm}, m.Alarm.Or...) {
		if rule.Or = nil; rule.SQL == "" {
			rule.Role, rule.Path = cmp.Or(rule.Role, publisher), cmp.Or(rule.Health, rule.Path, "/metrics")
		}
		rules = append(rules, rule)
	}
	return rules
}

func checkAlarm(t Target, f *problemList) {
	a := t.Alarm
	if a == nil {
		return
	}
	switch {
	case f.hasProblem("alarm.within"), f.hasProblem("alarm") && !f.isKeyInFile("alarm.within"):
	case a.Within == 0:
		f.add("alarm.within", "the key is missing; write how long an event may wait until somebody is paged, such as 10m")
	case a.Within < minAlarmTime || a.Within > maxAlarmTime:
		f.add("alarm.within", "%v is out of range; write 1s to 1h", a.Within)
	}
	for i, rule := range append([]Alarm{*a}, a.Or...) {
		key := "alarm"
		if i > 0 {
			key = f.listElementKey("alarm.or", i-1)
			for _, name := range keysThatAreSet([]manifestKeyPresence{{"within", rule.Within != 0}, {"or", len(rule.Or) > 0}}) {
				f.add(key+"."+name, "this key belongs to the whole alarm; write it once, as alarm.%s", name)
			}
		}
		if rule.For < 0 || a.Within > 0 && rule.For > a.Within {
			f.add(key+".for", "%v is out of range; write at most the time of alarm.within, which includes it", rule.For)
		}
		checkAlarmSource(t, key, rule, AlarmRules(t.Manifest)[i].Role, f)
	}
}

func checkAlarmSource(t Target, key string, a Alarm, role string, f *problemList) {
	const hint = "sql for a query, health for a path such as /health, metric for the name of a Prometheus metric"
	sources := keysThatAreSet([]manifestKeyPresence{{"sql", strings.TrimSpace(a.SQL) != ""}, {"health", a.Health != ""}, {"metric", a.Metric != ""}})
	thresholds := keysThatAreSet([]manifestKeyPresence{{"above", a.Above != nil}, {"below", a.Below != nil}, {"older-than", a.OlderThan != 0}})
	misplaced := slices.Concat(thresholds, keysThatAreSet([]manifestKeyPresence{{"labels", len(a.Labels) > 0}, {"absent", a.Absent != ""}, {"path", a.Path != ""}}))
	switch {
	case len(sources) == 0:
		if !f.hasProblem(key) {
			f.add(key, "none of sql, health and metric is set; write one of them: %s", hint)
		}
		return
	case len(sources) > 1:
		f.add(key, "%s are set; keep one of them, and list further rules under or", strings.Join(sources, " and "))
		return
	case a.Metric != "":
		checkAlarmMetric(key, a, thresholds, f)
		checkRoleAndPort(t, key, role, a.Port, f)
		return
	case a.Health != "":
		checkAlarmPath(key+".health", a.Health, f)
		checkRoleAndPort(t, key, role, a.Port, f)
	default:
		misplaced = append(misplaced, keysThatAreSet([]manifestKeyPresence{{"role", a.Role != ""}, {"port", a.Port != 0}})...)
	}
	for _, name := range misplaced {
		f.add(key+"."+name, "this key has no meaning beside %s; leave it out", sources[0])
	}
}

func checkAlarmMetric(key string, a Alarm, thresholds []string, f *problemList) {
	switch {
	case !metricNamePattern.MatchString(a.Metric):
		f.add(key+".metric", "%q is not the name of a metric; write only the name, and select its series with labels: {queue: orders}", a.Metric)
	case len(thresholds) == 0 && !f.hasProblem(key):
		f.add(key, "the metric has no threshold; write above: 300, below: 1, or for a Unix time older-than: 5m")
	case len(thresholds) > 1:
		f.add(key, "%s are set; keep one of them, and list further rules under or", strings.Join(thresholds, " and "))
	case a.OlderThan < 0:
		f.add(key+".older-than", "%v is negative; write a time, such as 5m", a.OlderThan)
	}
	if a.Absent != "" && a.Absent != AbsentFires {
		f.add(key+".absent", "there is no value %q; write %s if you are paged when the metric is missing, or leave the key out", a.Absent, AbsentFires)
	}
	if a.Path != "" {
		checkAlarmPath(key+".path", a.Path, f)
	}
}

func checkAlarmPath(key, path string, f *problemList) {
	if !strings.HasPrefix(path, "/") || hasSpaceOrControlChar(path) {
		f.add(key, "%q is not a path; write it without a method and a host, such as /actuator/health", path)
	}
}

// checkRoleAndPort checks the role and the port at which the harness asks.
func checkRoleAndPort(t Target, key, role string, port int, f *problemList) {
	var roles []string
	forEachProcess(t, func(name string, _ Process) {
		if !strings.HasPrefix(name, ServiceKey("")) && (name != RoleApp || len(t.App.SQL) == 0) {
			roles = append(roles, name)
		}
	})
	switch {
	case !slices.Contains(roles, role):
		f.add(key+".role", "the manifest starts no role %q; %s", role, yamlfile.SuggestName(role, roles))
	case port < 0 || port > maxPort:
		f.add(key+".port", "%d is out of range; write 1 to %d", port, maxPort)
	case port != 0 && !t.Isolate && !t.Process(role).InContainer():
		f.add(key+".port", "trials run side by side, so only a role in a container or with isolate: true can have a fixed port; let the role listen on {{.Port}}, and leave the key out")
	}
}

// DescribeAlarmRule returns a rule of [AlarmRules] in one line, without its key "for".
func DescribeAlarmRule(a Alarm) string {
	switch {
	case a.SQL != "":
		return strings.Join(strings.Fields(a.SQL), " ")
	case a.Health != "":
		return "GET " + a.Health
	}
	var labels []string
	for _, name := range slices.Sorted(maps.Keys(a.Labels)) {
		labels = append(labels, fmt.Sprintf("%s=%q", name, a.Labels[name]))
	}
	series := strings.TrimSuffix(a.Metric+"{"+strings.Join(labels, ",")+"}", "{}")
	switch {
	case a.Above != nil:
		return fmt.Sprintf("%s above %v", series, *a.Above)
	case a.Below != nil:
		return fmt.Sprintf("%s below %v", series, *a.Below)
	}
	return fmt.Sprintf("%s older than %v", series, a.OlderThan)
}
