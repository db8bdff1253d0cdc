package propose

import (
	"errors"
	"fmt"
	"strings"

	"github.com/outboxtest/outboxtest/targets"
)

// Write writes the manifest, with its comments, for a file of this name in the folder.
// It fails while something is missing; what it returns is taken by the parser of targets,
// whose [targets.Problems] it returns otherwise.
func (p *Proposal) Write(name string) ([]byte, error) {
	if missing := p.Missing(); len(missing) > 0 {
		return nil, fmt.Errorf("%s was not found: %s", missing[0].Part, missing[0].Text)
	}
	text := []byte(p.render(name))
	if _, err := targets.Parse(name, text, p.folder, nil); err != nil {
		return nil, err
	}
	return text, nil
}

// Check says what is wrong with a part as it stands, nil for nothing. What is missing
// elsewhere is no mistake of the part.
func (p *Proposal) Check(part Part) error {
	_, err := targets.Parse("manifest", []byte(p.render("manifest")), p.folder, nil)
	problems, ok := errors.AsType[targets.Problems](err)
	if !ok {
		return err
	}
	var texts []string
	for _, problem := range problems {
		if PartOf(problem.Key) == part && p.absent[part] == "" {
			texts = append(texts, problem.Text)
		}
	}
	if len(texts) == 0 {
		return nil
	}
	return errors.New(strings.Join(texts, "; "))
}

// PartOf is the part that a key of the manifest belongs to; empty for a key of none.
func PartOf(key string) Part {
	for _, k := range []struct {
		prefix string
		part   Part
	}{
		{"app.ready", Ready}, {"app.start", Start}, {"app.env", Start}, {"app.dir", Start}, {"app", Order}, {"build", Start},
		{"schema", Schema}, {"relay", Relay}, {"broker.kind", Broker}, {"broker", Topic}, {"committed", Committed}, {"pending", Pending},
		{"event.id", EventID}, {"event", EventOrder},
	} {
		if rest, ok := strings.CutPrefix(key, k.prefix); ok && (rest == "" || rest[0] == '.' || rest[0] == '[' || rest[0] == '-') {
			return k.part
		}
	}
	return ""
}
