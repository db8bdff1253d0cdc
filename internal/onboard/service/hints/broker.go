package hints

import (
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/brokers"
)

// hintsOf returns no hints for a kind that is empty or no broker.
func hintsOf(kind brokers.Kind) brokers.Hints {
	d, _ := brokers.Find(func(d brokers.Descriptor) bool { return d.Kind == kind })
	return d.Hints
}

func (p patterns) matchesHint(pattern, text string) bool {
	return pattern != "" && p.matches(pattern, text)
}

// brokerOf returns the broker that a variable is about. The kind of the service's broker may be empty.
func (p patterns) brokerOf(name, value string, kind brokers.Kind) (brokers.Descriptor, bool) {
	return brokers.Find(func(d brokers.Descriptor) bool {
		if d.MayBeCache && d.Kind != kind {
			return false
		}
		isNamed := p.matchesHint(d.Hints.Names, name) || d.Kind == kind && p.matchesHint(d.Hints.SharedNames, name)
		mayBeOwnValue := !p.matches(anyAddress, value) || strings.HasPrefix(value, d.ClientURLScheme)
		return p.matchesHint(d.Hints.Addresses, value) || isNamed && mayBeOwnValue
	})
}

// SettingsFor returns the variables with the address of a broker that [brokers.Descriptor.MayBeCache]. They have their templates
// only here, because no file shows that such a server is the destination.
func (f Folder) SettingsFor(kind brokers.Kind) (found []Setting) {
	p := patterns{}
	for _, s := range f.Settings {
		if s.Template == "" && brokers.Of(kind).MayBeCache {
			if s.Template = p.template(s.Name, s.Value, f.Dialect, kind); s.Template != "" {
				found = append(found, s)
			}
		}
	}
	return found
}

// specialTemplate returns the template of the first of [brokers.Hints.Variables] that matches, or "".
func (p patterns) specialTemplate(h brokers.Hints, name, value string) string {
	for _, v := range h.Variables {
		if groups := p.compiled(v.Value).FindStringSubmatchIndex(value); groups != nil && p.matches(v.Name, name) {
			return string(p.compiled(v.Value).ExpandString(nil, v.Template, value, groups))
		}
	}
	return ""
}
