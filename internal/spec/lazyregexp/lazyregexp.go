// Package lazyregexp compiles a regular expression at its first use. Each trial starts the harness's binary again for its own
// roles, which would otherwise compile hundreds of patterns and use hardly any.
package lazyregexp

import (
	"os"
	"regexp"
	"strings"
	"sync"
)

// Regexp has those methods of [regexp.Regexp] that the project uses. It is safe for concurrent use.
type Regexp struct {
	compiled func() *regexp.Regexp

	mu          sync.Mutex
	matchByName map[string]bool
}

// New is like [regexp.MustCompile]. Only in a test does it compile at once, so that no invalid pattern goes unnoticed.
func New(pattern string) *Regexp {
	r := &Regexp{compiled: sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(pattern) })}
	if len(os.Args) > 0 && strings.HasSuffix(os.Args[0], ".test") {
		r.compiled()
	}
	return r
}

// These limit what [Regexp.MatchName] remembers, because the names come from the target.
const maxNames, maxNameBytes = 1000, 100

// MatchName is MatchString for a text that comes again and again, such as the name of a column. It remembers its answers.
func (r *Regexp) MatchName(name string) bool {
	if len(name) > maxNameBytes {
		return r.MatchString(name)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	matches, isKnown := r.matchByName[name]
	if !isKnown {
		if r.matchByName == nil || len(r.matchByName) == maxNames {
			r.matchByName = map[string]bool{}
		}
		matches = r.MatchString(name)
		r.matchByName[strings.Clone(name)] = matches // the name may be part of a large row
	}
	return matches
}

// MatchString is [regexp.Regexp.MatchString].
func (r *Regexp) MatchString(s string) bool { return r.compiled().MatchString(s) }

// FindString is [regexp.Regexp.FindString].
func (r *Regexp) FindString(s string) string { return r.compiled().FindString(s) }

// FindStringIndex is [regexp.Regexp.FindStringIndex].
func (r *Regexp) FindStringIndex(s string) []int { return r.compiled().FindStringIndex(s) }

// FindStringSubmatch is [regexp.Regexp.FindStringSubmatch].
func (r *Regexp) FindStringSubmatch(s string) []string { return r.compiled().FindStringSubmatch(s) }

// FindStringSubmatchIndex is [regexp.Regexp.FindStringSubmatchIndex].
func (r *Regexp) FindStringSubmatchIndex(s string) []int {
	return r.compiled().FindStringSubmatchIndex(s)
}

// FindAllString is [regexp.Regexp.FindAllString].
func (r *Regexp) FindAllString(s string, n int) []string { return r.compiled().FindAllString(s, n) }

// FindAllStringIndex is [regexp.Regexp.FindAllStringIndex].
func (r *Regexp) FindAllStringIndex(s string, n int) [][]int {
	return r.compiled().FindAllStringIndex(s, n)
}

// FindAllStringSubmatch is [regexp.Regexp.FindAllStringSubmatch].
func (r *Regexp) FindAllStringSubmatch(s string, n int) [][]string {
	return r.compiled().FindAllStringSubmatch(s, n)
}

// FindAllStringSubmatchIndex is [regexp.Regexp.FindAllStringSubmatchIndex].
func (r *Regexp) FindAllStringSubmatchIndex(s string, n int) [][]int {
	return r.compiled().FindAllStringSubmatchIndex(s, n)
}

// ReplaceAllString is [regexp.Regexp.ReplaceAllString].
func (r *Regexp) ReplaceAllString(s, with string) string {
	return r.compiled().ReplaceAllString(s, with)
}

// ReplaceAllStringFunc is [regexp.Regexp.ReplaceAllStringFunc].
func (r *Regexp) ReplaceAllStringFunc(s string, with func(string) string) string {
	return r.compiled().ReplaceAllStringFunc(s, with)
}
