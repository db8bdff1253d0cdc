package triage

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/properties"
)

func TestShortcutsKeepOneStep(t *testing.T) {
	of := parse(t, faulted(threeOrders, at(`relay.0/broker "publish" #3 unanswered`, "kill")))
	want := []string{"o3", "o1"}
	var got []string
	for _, s := range muchSmallerScenarios(of, "o3") {
		placed, _ := s.Orders()
		got = append(got, placed...)
		if text := s.Faults[0].String(); text != `kill at relay.0/broker "publish" #1 unanswered` {
			t.Errorf("the fault is %s", text)
		}
	}
	if !slices.Equal(got, want) {
		t.Errorf("alone are %v, want %v", got, want)
	}
	if of.Faults[0].At.N != 3 || len(of.Workload) != 3 {
		t.Errorf("the scenario itself was changed: %+v", of)
	}
	for _, small := range []string{twoOrders, "workload: [{overlap: [{order: o1}, {order: o2}]}]\n"} {
		if list := muchSmallerScenarios(parse(t, small), "o1"); len(list) != 0 {
			t.Errorf("%s has no need of %d leaps", small, len(list))
		}
	}
}

// One order and one of the faults may be enough. Removing only an order, or only a fault, can make the remaining
// faults hit other exchanges.
func TestShortcutsTryEachFaultAlone(t *testing.T) {
	kill, cut := at(`app.0/postgres "begin" #2 unanswered`, "kill"), at(`app.0/postgres "insert orders" #1 after`, "cut")
	hold := `{at: 'relay.0/postgres "commit" #2 before', do: hold, until: 'relay.1/postgres "commit" #2 after'}`
	var got []string
	for _, s := range muchSmallerScenarios(parse(t, faulted(twoOrders, kill, cut)), "o2") {
		placed, _ := s.Orders()
		got = append(got, fmt.Sprint(placed, s.Faults))
	}
	want := []string{
		`[o2] [kill at app.0/postgres "begin" #1 unanswered]`, `[o2] [cut at app.0/postgres "insert orders" #1 after]`,
		`[o1] [kill at app.0/postgres "begin" #1 unanswered]`, `[o1] [cut at app.0/postgres "insert orders" #1 after]`,
	}
	if !slices.Equal(got, want) {
		t.Errorf("tried are %q", got)
	}
	if list := muchSmallerScenarios(parse(t, faulted(twoOrders, hold, kill)), "o2"); len(list) != 0 {
		t.Errorf("a schedule has no need of %d leaps", len(list))
	}
}

func TestAScenarioIsShrunkToItsLastSegments(t *testing.T) {
	of := parse(t, oneOrder+"segments: [{workload: [{place: {order: o2}}]}, {workload: [{place: {order: o3}}]}, {workload: [{place: {order: o4}}]}]\n")
	for order, want := range map[string]string{"o1": "", "o2": "o1 o2", "o3": "o2 o3; o1 o2 o3", "o4": "o3 o4; o1 o2 o3 o4", "o5": ""} {
		var got []string
		for _, s := range muchSmallerScenarios(of, order) {
			placed, _ := s.Orders()
			got = append(got, strings.Join(placed, " "))
		}
		if strings.Join(got, "; ") != want {
			t.Errorf("%s: %q, want %q", order, strings.Join(got, "; "), want)
		}
	}
}

// Two faults that did not fire are removed together. A smaller scenario counts only if all its faults fire, so
// removing one of them would not help.
func TestUnfiredFaultsAreRemovedTogether(t *testing.T) {
	kill, cut := at(`app.0/postgres "begin" #4 unanswered`, "kill"), at(`consumer.0/postgres "commit" #1 after`, "cut")
	v := Trial{Scenario: parse(t, faulted(twoOrders, kill, cut, kill))}
	fired := func(i int) properties.Event {
		return properties.Event{Fault: &properties.Fault{Index: i, What: "fired"}}
	}
	v.History = []properties.Event{fired(1)}
	if list := v.withoutUnfiredFaults(); len(list) != 1 || len(list[0].Faults) != 1 || list[0].Faults[0].String() != v.Scenario.Faults[1].String() {
		t.Errorf("left are %+v", list)
	}
	v.History = []properties.Event{fired(0), fired(1), fired(2)}
	if list := v.withoutUnfiredFaults(); len(list) != 0 {
		t.Errorf("all struck, and left are %+v", list)
	}
}
