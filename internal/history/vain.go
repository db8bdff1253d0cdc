package history

// VainLeast is how often something is tried in good health, for ten times the promise, until it is
// taken for tried in vain: an event is given to a consumer that does not apply it, or is published
// again by a relay that does not get rid of it.
const VainLeast = 5
