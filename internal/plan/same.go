package plan

import "slices"

// repeatsMost is how many occurrences of one kind of exchange are visited for each order, besides the last.
const repeatsMost = 16

// sameStates marks the exchanges that meet servers and process in the state of another one, by their places.
// Cells that were asked for by their points are visited all the same.
func (d *deriver) sameStates() map[int]bool {
	same := map[int]bool{}
	if d.options.Points != "" {
		return same
	}
	var calls, places []int
	for at, e := range d.rec.History {
		if e.Call != nil {
			calls = append(calls, at)
			if e.Call.Op == "place" {
				places = append(places, at)
			}
		}
	}
	type series struct {
		sharing
		call int
	}
	seen := map[series][]int{}
	for i, e := range d.all {
		// Up to its second order a batch is the stepwise run, for all but the relays, which start later.
		if d.rec.Run.Name == RunBatch && e.link.Role != "relay" {
			same[i] = len(places) < 2 || e.done < places[1] && d.publisher != "app"
		}
		call, _ := slices.BinarySearch(calls, e.sent)
		k := series{sharing{e.link.Role, e.link.Server, e.label}, call}
		if before := seen[k]; len(before) > repeatsMost {
			same[before[len(before)-1]] = true
		}
		seen[k] = append(seen[k], i)
	}
	return same
}
