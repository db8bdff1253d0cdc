package request

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

var (
	graphQLMutation = lazyregexp.New(`\bmutation\b[^{]*\{(?:\s|\\[nt])*(?:\w+\s*:\s*)?(\w+)`)
	plainWord       = lazyregexp.New(`^[A-Za-z][A-Za-z_.-]*$`)
	wordBoundary    = lazyregexp.New(`([a-z0-9])([A-Z])`)
	notInName       = lazyregexp.New(`[^a-z0-9]+`)
	chosenAction    = lazyregexp.New(`(?i)\b(?:status|state|action|command|method|type|event)"?\s*[:=]\s*"?([A-Za-z][\w.-]*)`)
)

// OperationName returns a name for the operation that the request makes, which is none of the taken names.
func OperationName(r manifest.Request, taken []string) string {
	const maxLength = 36 // a number may follow
	name := strings.Trim(notInName.ReplaceAllString(strings.ToLower(wordBoundary.ReplaceAllString(action(r), "$1-$2")), "-"), "-")
	if name = strings.TrimRight(name[:min(len(name), maxLength)], "-"); !manifest.IsOperationName(name) {
		name = "change"
	}
	free := name
	for n := 2; free == manifest.OperationPlace || slices.Contains(taken, free); n++ {
		free = fmt.Sprint(name, "-", n)
	}
	return free
}

// action returns the words by which a request says what it does.
func action(r manifest.Request) string {
	if mutation := graphQLMutation.FindStringSubmatch(r.Body); mutation != nil {
		return mutation[1]
	}
	switch r.Kind() {
	case manifest.RequestGRPC:
		return path.Base(r.GRPC)
	case manifest.RequestCommand:
		if i := slices.IndexFunc(r.Run[1:], func(word string) bool { return plainWord.MatchString(word) && path.Ext(word) == "" }); i >= 0 {
			return r.Run[1+i]
		}
		return path.Base(r.Run[0])
	}
	method, address, _ := strings.Cut(anyTemplate.ReplaceAllString(r.HTTP, "0"), " ")
	address, _, _ = strings.Cut(address, "?")
	// A colon stands before a custom method in Google's style, as in /orders/1:cancel.
	segments := strings.FieldsFunc(address, func(c rune) bool { return c == '/' || c == ':' })
	words := slices.DeleteFunc(slices.Clone(segments), func(s string) bool { return !plainWord.MatchString(s) })
	if len(words) == 0 {
		return method
	}
	last := words[len(words)-1]
	last = strings.TrimSuffix(last, ".json")
	last = last[strings.LastIndexByte(last, '.')+1:] // without a namespace
	firstID := slices.IndexFunc(segments, func(s string) bool { return !plainWord.MatchString(s) && !matches(`^v\d+$`, s) })
	isWholeOrder := firstID == len(segments)-1
	chosen := append(chosenAction.FindStringSubmatch(anyTemplate.ReplaceAllString(r.Body, "")), "", "")[1]
	thing := singular(last)
	switch {
	case method == "DELETE" && isWholeOrder:
		return "delete"
	case method == "DELETE":
		return "remove-" + thing
	case isWholeOrder && chosen != "":
		return "set-" + chosen
	case isWholeOrder:
		return "update"
	case (method != "POST" || chosen != "") && matches(`^(status|state)$`, last):
		return "set-" + cmp.Or(chosen, last)
	case method != "POST":
		return "set-" + thing
	case thing != last:
		return "add-" + thing
	}
	return last
}

func singular(word string) string {
	switch {
	case strings.HasSuffix(word, "ies"):
		return strings.TrimSuffix(word, "ies") + "y"
	case matches(`(ss|x|ch|sh)es$`, word):
		return strings.TrimSuffix(word, "es")
	case matches(`(ss|us)$`, word):
		return word
	}
	return strings.TrimSuffix(word, "s")
}
