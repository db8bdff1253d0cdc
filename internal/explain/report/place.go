package report

// Place is one of the exchanges between which a bug lies, with the user's code that made it.
type Place struct {
	// Action is a past participle, such as "committed" or "published".
	Action string `json:"action"`
	// Statement names the exchange. It is all that a report shows if no line is certain.
	Statement string `json:"statement"`
	// Lines has the innermost line of the user's own code that is in no helper, and then its caller. A third line shows where the
	// two steps part. It is empty if no line is certain.
	Lines []SourceLine `json:"lines,omitempty"`
	// Then says what happened after this exchange, such as "the app was killed here". It may be empty.
	Then string `json:"then,omitempty"`
}

// SourceLine is a line of the user's code. Its File is relative to the working directory.
type SourceLine struct {
	File   string `json:"file"`
	Number int    `json:"line"`
	Text   string `json:"text"`
}
