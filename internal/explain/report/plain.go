package report

import "github.com/outboxtest/outboxtest/faults"

// ArePlain reports whether the list has at most one fault, and that one takes no time. Such a scenario is quick to replay and to understand.
func ArePlain(list []faults.Fault) bool {
	if len(list) != 1 {
		return len(list) == 0
	}
	return list[0].For+list[0].Later == 0 && list[0].Lasts == "" && list[0].Then.Restart == ""
}

// HasPlainFault is [ArePlain] for a violation's saved scenario.
func HasPlainFault(v Violation) bool {
	list, _ := faults.ParseFaults(v.Fault) // no text means no fault
	return v.Others == 0 && ArePlain(list)
}
