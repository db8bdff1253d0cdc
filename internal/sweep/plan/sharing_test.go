package plan_test

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
)

func TestSharedStartsKeepTheCellsAndMakeValidChains(t *testing.T) {
	for _, target := range recordedTargets {
		if target.orders == 1 {
			continue // the quick plan always has three orders
		}
		t.Run(target.dir, func(t *testing.T) {
			t.Parallel()
			recordings, o := target.recordings(t), target.options()
			o.Quick, o.SharesStarts = true, true
			shared := plan.New(recordings, o).Cells
			byName := func(cells []plan.Cell) []plan.Cell {
				return slices.SortedFunc(slices.Values(plan.WithoutChains(cells...)), func(a, b plan.Cell) int { return strings.Compare(a.String(), b.String()) })
			}
			if !reflect.DeepEqual(byName(shared), byName(quickCells(t, target, recordings))) {
				t.Fatal("the cells depend on the cost of a start")
			}
			followers := slices.DeleteFunc(slices.Clone(shared), func(c plan.Cell) bool { return c.Segment == nil })
			if !slices.ContainsFunc(followers, func(c plan.Cell) bool { return c.CatalogueRowName == "broker-outage" }) {
				t.Error("the outage needs a trial of its own")
			}
			for _, c := range shared {
				if c.CatalogueRowName == "long-broker-outage" {
					if c.Segment != nil || c.MayLeadChain {
						t.Error("the long outage shares a trial")
					}
				} else if c.Segment == nil {
					checkChainWithLeader(t, c, followers)
				}
			}
		})
	}
}

func checkChainWithLeader(t *testing.T, leader plan.Cell, followers []plan.Cell) {
	t.Helper()
	chain := plan.NewChain(append([]plan.Cell{leader}, followers...))
	s := chain.Scenario
	if err := s.Validate(); err != nil || !leader.MayLeadChain || !reflect.DeepEqual(s.Made(s.All()[:1]), leader.Scenario) {
		t.Errorf("%s does not lead its chain unchanged: %v", leader, err)
	}
	if isChecked := chain.CellIndexBySegment[0] < 0; isChecked != (leader.Fault.Do != faults.Kill) {
		t.Errorf("an order without a fault follows %s: %t", leader, isChecked)
	}
	placed, _ := s.Orders()
	finder := manifest.NewOrderFinder(placed)
	for _, order := range placed {
		if found, err := finder.Find("order " + order); found != order {
			t.Fatalf("a text with the order %s names %q: %v", order, found, err)
		}
	}
}
