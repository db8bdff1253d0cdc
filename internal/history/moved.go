package history

// Commits is replaced by [View.Commits].
func Commits(h []Event) []Commit { return NewView(h).Latest(LedgerCommits).Commits }
