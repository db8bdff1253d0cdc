package compose

import "slices"

// Run is a command that runs a service of a compose file. Arguments replace the service's command.
type Run struct {
	File, Service string
	Arguments     []string
}

// Words returns the command as a user types it.
func (r Run) Words() []string {
	return append([]string{"docker", "compose", "-f", r.File, "run", r.Service}, r.Arguments...)
}

// ParseRun reads what [Run.Words] has returned.
func ParseRun(words []string) (r Run, isRun bool) {
	const file, service = 3, 5
	if len(words) <= service {
		return Run{}, false
	}
	r = Run{words[file], words[service], words[service+1:]}
	return r, slices.Equal(words, r.Words())
}
