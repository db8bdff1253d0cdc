package propose

import (
	"fmt"
	"regexp"
	"slices"
)

// firstArgument is how a program in Go names it.
const firstArgument = `(?:os\.Args\[1\]|flag\.Arg\(0\)|\bargs\[0\])`

var (
	argumentNamed = lazily(`\b(\w+)\s*:?=\s*` + firstArgument)
	goCase        = lazily(`\bcase\s+((?:"[\w-]+"\s*,\s*)*"[\w-]+")\s*:`)
	aGoWord       = lazily(`"(\w[\w-]*)"`)

	appWord      = lazily(`^(?:app|api|serve|server|service|web|http|run|start)$`)
	consumerWord = lazily(`consume|subscribe|listen`)
)

// byWord are the programs that a main package is, where it compares its first argument with
// words for an app, a relay or a consumer. An app without a word is started without one.
func byWord(whole program, files []*source) []*program {
	var list []*program
	app := false
	for _, h := range wordsCompared(files) {
		word := h.group(1)
		isApp := appWord().MatchString(word)
		if isApp && app || !isApp && !relayName().MatchString(word) && !consumerWord().MatchString(word) {
			continue
		}
		app = app || isApp
		one := whole
		one.word, one.start = word, append(slices.Clone(whole.start), word)
		one.where, one.how = h.where(), fmt.Sprintf("the argument %s", word)
		list = append(list, &one)
	}
	switch {
	case !app:
		return append([]*program{&whole}, list...)
	case len(list) == 1:
		list[0].word = "" // whatever it is, this runs it
	}
	return list
}

// wordsCompared are the words that the first argument is compared with.
func wordsCompared(files []*source) []hit {
	var list []hit
	for _, s := range files {
		argument := firstArgument
		if named := s.all(argumentNamed()); len(named) > 0 {
			argument = `(?:` + argument + `|\b` + named[0].group(1) + `\b)`
		}
		comparisons := s.whole().find(regexp.MustCompile(argument+`\s*==\s*"\w[\w-]*"`), mostHits)
		for _, h := range s.whole().find(regexp.MustCompile(`\bswitch\b[^{\n]*`+argument+`\s*\{`), 5) {
			comparisons = append(comparisons, span{s, h.end, h.block().to}.find(goCase(), mostHits)...)
		}
		for _, h := range comparisons {
			list = append(list, span{s, h.at, h.end}.find(aGoWord(), mostHits)...)
		}
	}
	return list
}

// mayBe tells whether a program's word, if it has one, is of a kind.
func (p *program) mayBe(kind *regexp.Regexp) bool { return p.word == "" || kind.MatchString(p.word) }
