package fieldrule

import (
	"regexp"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
)

// idInTextPattern matches a word, the signs after it, and then a value with a digit, as in "order #17" or "orders/17".
var idInTextPattern = lazyregexp.New(`(\pL+)([^\pL\w]{1,4})([\w-]*\d[\w-]*)`)

// IDsInTextsOf is [ListIDsInTexts] for a caller that has the result of [List].
func IDsInTextsOf(fields []Field) (list []Field) {
	const maxForEachField = 50
	withoutSpace := strings.NewReplacer(" ", `\s`, "\t", `\s`, "\r", `\s`, "\n", `\s`) // spaces separate the parts of a rule
	for _, f := range fields {
		if !strings.ContainsAny(f.Value, "0123456789") {
			continue
		}
		for _, groups := range idInTextPattern.FindAllStringSubmatch(f.Value, maxForEachField) {
			prefix := withoutSpace.Replace(regexp.QuoteMeta(groups[1] + groups[2]))
			list = append(list, Field{f.Rule + " ~ " + prefix + `([\w-]*\d[\w-]*)`, groups[1], groups[3]})
		}
	}
	return list
}
