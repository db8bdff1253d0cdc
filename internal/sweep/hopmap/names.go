package hopmap

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/eventpath"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// namer words the inputs and the outputs of the hops, which it must get in their order.
type namer struct {
	manifest manifest.Manifest
	trial    *history.Trial
	route    string
	callsApp map[faults.Role]bool
	// written has the tables that the earlier hops have changed.
	written []string
}

func (n *namer) describe(h eventpath.Hop) report.Hop {
	out := report.Hop{Kind: h.Kind, Process: faults.Role(h.Steps()[0].Last().Link.Role), From: n.inputOf(h)}
	for _, s := range h.Outputs {
		out.To, n.written = union(out.To, n.outputsOf(s)), union(n.written, tablesOf(s))
	}
	if h.Kind == history.ConsumerHop && n.callsApp[out.Process] {
		out.To = append(out.To, "call to the app")
	}
	if len(out.To) == 0 {
		out.To = []string{"no effect"}
	}
	out.Name = fmt.Sprintf("%s -> %s (%s)", out.From, strings.Join(out.To, ", "), out.Process)
	return out
}

func (n *namer) inputOf(h eventpath.Hop) string {
	switch {
	case h.Kind == history.AppHop:
		return n.requests()
	case h.Kind == history.ConsumerHop:
		return n.nameOf(faults.Broker)
	case len(h.Input) > 0 && h.Input[0].Last().Kind == label.KindXLogData:
		return "the database's log"
	}
	for _, s := range slices.Concat(h.Input, h.Settlement) {
		isOther := func(table string) bool {
			return !slices.Contains(tablesOf(s), table) && !s.Last().Label.NamesTable(table)
		}
		if tables := slices.DeleteFunc(slices.Clone(n.written), isOther); len(tables) > 0 {
			return strings.Join(tables, ", ")
		}
	}
	return "the database"
}

// requests counts the other operations too, because their faults and bugs are shown at the same hop.
func (n *namer) requests() string {
	if n.route != "" {
		return n.route
	}
	name := "a request"
	if place := n.manifest.App.Place; len(place) > 0 {
		name, _, _ = strings.Cut(place[len(place)-1].Name(), "?") // a query may hold a key
	}
	if others := len(n.manifest.OperationNames()); others > 0 {
		name += fmt.Sprintf(" and %d more", others)
	}
	return name
}

func (n *namer) outputsOf(s eventpath.Step) []string {
	switch x := s.Last(); {
	case x.IsCall():
		return n.callsLike(x)
	case s.Kind == eventpath.Publish:
		return []string{n.nameOf(x.Link.Server)}
	case s.Kind == eventpath.Effect && n.trial.HasHandlers(): // the path has only the first write
		return n.trial.Handlers
	}
	return tablesOf(s)
}

// callsLike takes the calls from the manifest, because a history keeps no URL.
func (n *namer) callsLike(x *history.Exchange) (lines []string) {
	for _, c := range manifest.ConsumersOf(n.manifest) {
		for _, e := range manifest.FootprintOf(c.Consumer).All() {
			if c.Key == string(x.Program()) && e.Verb == manifest.CallOut && e.Table == x.Link.Server.DestinationName() {
				lines = append(lines, e.String())
			}
		}
	}
	return lines
}

func (n *namer) nameOf(s faults.Server) string {
	return cmp.Or(s.DestinationName(), brokers.Of(n.manifest.Broker.Kind).DisplayName)
}

// tablesOf reads [eventpath.Step.Changes]. A message in the database's log has no table.
func tablesOf(s eventpath.Step) (tables []string) {
	for change := range strings.SplitSeq(s.Changes, ", ") {
		if kind, table, _ := strings.Cut(change, " "); kind != "" {
			tables = append(tables, cmp.Or(table, kind))
		}
	}
	return tables
}

func union(list, more []string) []string {
	for _, text := range more {
		if !slices.Contains(list, text) {
			list = append(list, text)
		}
	}
	return list
}
