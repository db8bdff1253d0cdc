package plan

// LeftOut counts the cells that were left out for one reason.
type LeftOut struct {
	Reason string `json:"reason"`
	Cells  int    `json:"cells"`
}

// Count counts left-out cells by reason, in the order of the docs.
func Count(list []OmittedCell) []LeftOut {
	n := map[string]int{}
	for _, o := range list {
		n[o.Reason]++
	}
	var left []LeftOut
	for _, reason := range OmissionReasons() {
		if n[reason] > 0 {
			left = append(left, LeftOut{reason, n[reason]})
		}
	}
	return left
}
