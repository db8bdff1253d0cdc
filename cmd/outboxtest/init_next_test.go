package main

import (
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/explain/diagnosis"
	"github.com/outboxtest/outboxtest/internal/onboard/service"
	"github.com/outboxtest/outboxtest/internal/onboard/watch"
)

func TestTheNextCommandIsNeverTheOneThatFailed(t *testing.T) {
	for _, row := range []struct{ step, given, want string }{
		{diagnosis.App, "", "--tls --start COMMAND"},
		{diagnosis.App, "--start ./shop", ""},
		{diagnosis.Schema, "--request ./buy", "--request ./buy --tls --schema dump.sql"},
		{diagnosis.Schema, "--request ./buy --schema none", ""},
		{diagnosis.Order, "--request ./buy", "--tls --schema dump.sql --record"},
		{diagnosis.Order, "--schema none", "--schema none --tls --record"},
		{diagnosis.Order, "--schema none --record", ""},
	} {
		svc, err := service.New(t.Context(), t.TempDir(), "shop")
		if err != nil {
			t.Fatal(err)
		}
		c := &initCommand{service: svc, givenWords: strings.Fields(row.given)}
		for flag := range slices.Chunk(c.givenWords, 2) {
			if flag[0] == "--record" {
				c.records = true
			} else if err := svc.Set(service.Part(flag[0][2:]), flag[1]); err != nil {
				t.Fatal(err)
			}
		}
		got := c.commandFor(c.wayOnAfter(&watch.Findings{Failure: &diagnosis.Failure{Step: row.step}}), []string{"--tls"})
		if strings.TrimPrefix(got, "outboxtest init --force ") != row.want {
			t.Errorf("%+v: got %q", row, got)
		}
	}
}

func TestAMistypedRequestNeedsNoDump(t *testing.T) {
	correction, dump := wayOn{needsOtherPath: true}, wayOn{needsDump: true, needsRecording: true}
	for _, row := range []struct {
		flag    string
		refusal watch.Reply
		want    wayOn
	}{
		{"--request", watch.Reply{Status: 404}, correction},
		{"--order", watch.Reply{Status: 405}, correction},
		{"--setup", watch.Reply{Status: 404, IsToSetup: true}, correction},
		{"--request", watch.Reply{Status: 422}, dump},
		{"--requests", watch.Reply{Status: 404}, dump},
		{"--setup", watch.Reply{Status: 404}, dump},
	} {
		c := &initCommand{givenWords: []string{row.flag, "text"}}
		if got := c.wayOnAfter(&watch.Findings{Failure: &diagnosis.Failure{Step: diagnosis.Order}, Refusal: row.refusal}); got != row.want {
			t.Errorf("%+v: got %+v", row, got)
		}
	}
}
