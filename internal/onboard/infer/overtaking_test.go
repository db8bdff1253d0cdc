package infer

import (
	"fmt"
	"strings"
	"testing"
)

func TestAnOvertakenStepGetsItsEventsByTheirKind(t *testing.T) {
	eventsOf := func(key, types string) (r eventsOfRun) {
		for name := range strings.FieldsSeq(types) {
			r.events = append(r.events, Message{Topic: "orders", Body: fmt.Appendf(nil, `{"subject":%q,"type":%q}`, key, name)})
		}
		return r
	}
	usual := []eventsOfRun{eventsOf("o1", "Placed"), eventsOf("o2", "Placed")}
	for types, want := range map[string]string{
		"Placed Stopped": "[Placed] [Stopped]", "Stopped Placed": "[Placed] [Stopped]", "Placed Placed": "[Placed] [Placed]", "Stopped": "[] [Stopped]",
	} {
		taken, rest := takeUsualEvents(eventsOf("o3", types).events, usual)
		if got := fmt.Sprint(eventsOfRun{events: taken}.types("body:$.type"), eventsOfRun{events: rest}.types("body:$.type")); got != want {
			t.Errorf("%s: got %s, want %s", types, got, want)
		}
	}
}
