package routechange_test

import (
	"reflect"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/routechange"
)

func owing(lines string) manifest.Route { return manifest.Route{Owes: strings.Split(lines, "; ")} }

func TestOnlyOneEventInPlaceOfAnotherIsARenaming(t *testing.T) {
	for _, c := range []struct{ listed, waived, seen, want string }{
		{listed: "placed; paid", seen: "created; paid", want: "POST /orders sends created in place of placed"},
		{listed: "placed; placed -> consumer insert invoices", seen: "created", want: "POST /orders sends created in place of placed"},
		{listed: "paid", waived: "placed", seen: "created; paid", want: "POST /orders sends created in place of placed"},
		{listed: "placed", waived: "heartbeat", seen: "created", want: "POST /orders sends created in place of placed"},
		{listed: "placed; paid", seen: "paid"},
		{listed: "placed", seen: "placed; paid"},
		{listed: "placed; paid", seen: "created; settled"},
		{listed: "placed; paid", waived: "created", seen: "created; paid"},
		{listed: "placed", seen: "mail to smtp"},
		{listed: "job insert invoices", seen: "job insert logs"},
	} {
		listed := owing(c.listed)
		listed.Waives = strings.Fields(c.waived)
		change, isFound := routechange.FindRenamedEvent("POST /orders", listed, owing(c.seen))
		if isFound != (c.want != "") || isFound && change.String() != c.want {
			t.Errorf("%+v: got %v, %v", c, change, isFound)
		}
	}
}

func TestAcceptedChangesKeepWhatTheOwnerHasWritten(t *testing.T) {
	listed := map[string]manifest.Route{
		"POST /orders": {Owes: []string{"placed", "placed -> consumer insert invoices", "placed.late"}, Waives: []string{"placed -> consumer insert logs"}},
		"POST /users":  owing("joined; mail to smtp"),
		"POST /notes":  owing("noted"),
		"POST /tags":   owing("tagged"),
	}
	got := routechange.Apply(listed, []routechange.Change{
		{Kind: routechange.RouteRenamed, Route: "POST /v2/orders", Old: "POST /orders", New: "POST /v2/orders"},
		{Kind: routechange.EventRenamed, Route: "POST /v2/orders", Old: "placed", New: "created"},
		{Kind: routechange.OutputsRemoved, Route: "POST /users", Lines: []string{"mail to smtp"}},
		{Kind: routechange.OutputsRemoved, Route: "POST /notes", Lines: []string{"noted"}},
		{Kind: routechange.RouteRemoved, Route: "POST /tags"},
	})
	want := map[string]manifest.Route{
		"POST /v2/orders": {Owes: []string{"created", "created -> consumer insert invoices", "placed.late"}, Waives: []string{"created -> consumer insert logs"}},
		"POST /users":     owing("joined"),
	}
	if !reflect.DeepEqual(got, want) || len(listed) != 4 {
		t.Errorf("got %+v, and the listed routes are %+v", got, listed)
	}
}
