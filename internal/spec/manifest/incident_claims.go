package manifest

import "slices"

// IncidentClaims returns the claims that no rule judges. Each says that the team has made a choice on which some
// incidents depend, so that a violation in those incidents is a failure and not only a warning.
func IncidentClaims() []string {
	return []string{"survives-poison", "survives-long-downtime", "survives-pooler", "survives-lost-slots", "survives-lagging-standby"}
}

// PropertyClaims returns those of the claims that name a property.
func PropertyClaims(claims []string) []string {
	return slices.DeleteFunc(slices.Clone(claims), func(claim string) bool { return slices.Contains(IncidentClaims(), claim) })
}
