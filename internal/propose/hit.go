package propose

import (
	"regexp"
	"slices"
	"strings"
)

// span is a part of a file.
type span struct {
	s        *source
	from, to int
}

func (x span) text() string { return x.s.text[x.from:x.to] }

// whole is all of a file.
func (s *source) whole() span { return span{s, 0, len(s.text)} }

// inBrackets is what stands between the bracket at an offset of the file and the one that closes
// it, as far as the part reaches.
func (x span) inBrackets(open int) span {
	return span{x.s, open + 1, open + 1 + len(inBrackets(x.s.text[:x.to], open))}
}

// hit is where a pattern was found.
type hit struct {
	*source
	at, end int
	// groups are where each group begins and ends in the file; -1 for one that is not part of the match.
	groups []int
}

func (h hit) where() Place { return h.place(h.at) }

// part is a group of the pattern with its place; empty where it is not part of the match.
func (h hit) part(i int) expression {
	from, to := h.groups[2*i], h.groups[2*i+1]
	if from < 0 {
		return expression{source: h.source, at: h.at}
	}
	return expression{h.source, from, h.text[from:to]}
}

// group is the text of a part.
func (h hit) group(i int) string { return h.part(i).text }

// captured is the first group that is not empty, for a pattern whose alternatives have one each.
func (h hit) captured() expression {
	for i := 1; i < len(h.groups)/2; i++ {
		if h.group(i) != "" {
			return h.part(i)
		}
	}
	return expression{source: h.source, at: h.at}
}

// block is a hit that ends with a bracket, and all up to the one that closes it.
func (h hit) block() span { return span{h.source, h.at, closing(h.text, h.end-1)} }

// before is what stands on the line ahead of a hit.
func (h hit) before() string { return h.text[h.starts[h.line(h.at)-1]:h.at] }

// ahead is the file up to a hit.
func (h hit) ahead() span { return span{h.source, 0, h.at} }

// callEnd is the offset behind a call whose bracket is the last of a hit: a brace where Kotlin has
// a lambda alone.
func (h hit) callEnd() int {
	return closing(h.text, h.at+strings.LastIndexAny(h.text[h.at:h.end], "({"))
}

// inside is what stands between the brackets of such a call.
func (h hit) inside() span { return span{h.source, h.end, max(h.end, h.callEnd()-1)} }

// arguments are those of such a call.
func (h hit) arguments() []string { return splitTrimmed(h.inside().text()) }

const mostHits = 200 // of one pattern in one file

// find are the first places where a pattern is found in a part of a file, at most so many.
func (x span) find(pattern *regexp.Regexp, most int) []hit {
	if x.to-x.from >= longText && !mayMatch(pattern, x.text()) {
		return nil
	}
	var hits []hit
	for _, at := range pattern.FindAllStringSubmatchIndex(x.text(), most) {
		for i := range at {
			if at[i] >= 0 {
				at[i] += x.from
			}
		}
		hits = append(hits, hit{x.s, at[0], at[1], at})
	}
	return hits
}

func (x span) first(pattern *regexp.Regexp) (hit, bool) { return lastOf(x.find(pattern, 1)) }

func (x span) last(pattern *regexp.Regexp) (hit, bool) { return lastOf(x.find(pattern, -1)) }

func lastOf(hits []hit) (hit, bool) {
	if len(hits) == 0 {
		return hit{}, false
	}
	return hits[len(hits)-1], true
}

// all are the places where a pattern is found. They are kept: an answer has much looked
// up anew.
func (s *source) all(pattern *regexp.Regexp) []hit {
	if _, known := s.hits[pattern]; !known {
		s.hits[pattern] = s.whole().find(pattern, mostHits)
	}
	return slices.Clip(s.hits[pattern])
}

// firstIn is the first place in files where a pattern is found. It is not kept, so that the
// pattern may be one that was made for the occasion.
func firstIn(files []*source, pattern *regexp.Regexp) (hit, bool) {
	for _, s := range files {
		if h, ok := s.whole().first(pattern); ok {
			return h, true
		}
	}
	return hit{}, false
}

// submatch is the first group of a pattern in a text; empty where the pattern is not found.
func submatch(pattern *regexp.Regexp, text string) string {
	if m := pattern.FindStringSubmatch(text); m != nil {
		return m[1]
	}
	return ""
}

func find(files []*source, pattern *regexp.Regexp) []hit {
	var hits []hit
	for _, s := range files {
		hits = append(hits, s.all(pattern)...)
	}
	return hits
}
