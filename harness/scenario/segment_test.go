package scenario

import (
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
)

const withSegments = `version: 1
target: polling
workload: [{place: {order: o1}}]
segments:
  - workload: [{place: {order: o2}}]
    faults: [{at: 'relay.0/broker "publish" #1 before', do: cut}]
  - pace: batch
    workload: [{place: {order: o3}}, {abort: {order: x1}}]
`

func TestSegmentsRoundTrip(t *testing.T) {
	s, err := Parse([]byte(withSegments))
	if err != nil {
		t.Fatal(err)
	}
	text, err := Format(s)
	if err != nil {
		t.Fatal(err)
	}
	again, err := Parse(text)
	if err != nil || !reflect.DeepEqual(s, again) {
		t.Errorf("%v\n%s", err, text)
	}
	placed, aborted := s.Orders()
	if len(placed) != 3 || len(aborted) != 1 || len(s.AllFaults()) != 1 || len(s.Calm().AllFaults()) != 0 {
		t.Errorf("orders %v, aborted %v, faults %v", placed, aborted, s.AllFaults())
	}
	if !s.Segments[1].Workload[1].Has("x1") || s.Segments[1].Workload[1].Has("") {
		t.Error("a step does not know its order")
	}
}

func TestSegmentsAreRefusedByNumber(t *testing.T) {
	for was, is := range map[string]string{
		"order: o3":    "order: o2",
		"pace: batch":  "pace: fast",
		"order: x1":    "order: 'x 1'",
		"do: cut}":     "do: burn}",
		"{abort: {ord": "{abort: {odr",
	} {
		_, err := Parse([]byte(strings.Replace(withSegments, was, is, 1)))
		if err == nil {
			t.Errorf("%s is taken", is)
		} else if !strings.Contains(err.Error(), "segment") && !strings.Contains(err.Error(), "odr") {
			t.Errorf("%s: %v", is, err)
		}
	}
}

func TestTheFaultsNearAnOrder(t *testing.T) {
	at := func(ms int) []faults.Fault {
		return []faults.Fault{{Clock: time.Duration(ms) * time.Millisecond, Do: faults.Kill}}
	}
	place := func(order string) []Step { return []Step{{Place: &Order{Order: order}}} }
	s := Scenario{Workload: place("o1"), Segments: []Segment{
		{Workload: place("o2"), Faults: at(2)}, {Workload: place("o3"), Faults: at(3)}, {Workload: place("o4")},
	}}
	for order, want := range map[string][]faults.Fault{"o1": nil, "o2": at(2), "o3": at(3), "o4": at(3), "": at(3)} {
		if got := s.Near(order); !reflect.DeepEqual(got, want) {
			t.Errorf("%s: %v, want %v", order, got, want)
		}
	}
}
