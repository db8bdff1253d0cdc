package report

// Route is one kind of request of the manifest's key requests, and what the run did with it.
type Route struct {
	Name string `json:"name"`
	// Decides and Owes are written as in a manifest.
	Decides []string `json:"decides,omitempty"`
	Owes    []string `json:"owes,omitempty"`
	// Cells counts the exercised cells. Those of a relay count for one of its routes.
	Cells int `json:"cells"`
	// WhyUnjudged is set if the route has no verdict.
	WhyUnjudged string `json:"why_unjudged,omitempty"`
	// LeftOut names what follows from the request, and is not judged.
	LeftOut []string `json:"left_out,omitempty"`
}
