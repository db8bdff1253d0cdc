package propose

import (
	"slices"
	"strconv"
	"strings"
)

// insert is a statement of a program that writes a row.
type insert struct {
	hit
	table   string
	columns []string
	// given is what the program gives for a column, as it is written.
	given map[string]string
}

var (
	insertInto = lazily(`(?i)\bINSERT\s+INTO\s+((?:"[^"\n]{1,63}"|[A-Za-z_]\w*)(?:\.(?:"[^"\n]{1,63}"|[A-Za-z_]\w*))?)\s*\(([^()]{1,1000})\)\s*(?:["'` + "`" + `+\s]*)VALUES\s*(?:["'` + "`" + `+\s]*)\(`)
	sequential = lazily(`^(?:%s|\?)$`)
	numbered   = lazily(`^\$(\d{1,2})(?:::\w+)?$`)
	named      = lazily(`^(?::|@|%\()(\w+)\)?s?$`)
)

// insertsOf are the statements that write rows in the texts of programs.
func insertsOf(files []*source) []insert {
	var list []insert
	for _, h := range find(files, insertInto()) {
		x := insert{hit: h, table: plainName(h.group(1)), given: map[string]string{}}
		for name := range strings.SplitSeq(h.group(2), ",") {
			x.columns = append(x.columns, plainName(strings.Trim(strings.TrimSpace(name), "`'+ \n\t")))
		}
		x.match(h.arguments(), argumentsBehind(h.text, h.callEnd()))
		list = append(list, x)
	}
	return list
}

// match finds for each column what stands at its place.
func (x *insert) match(values, arguments []string) {
	next := 0
	for i, value := range values[:min(len(values), len(x.columns))] {
		pick := -1
		switch m := numbered().FindStringSubmatch(value); {
		case sequential().MatchString(value):
			pick = next
			next++
		case m != nil:
			number, _ := strconv.Atoi(m[1]) // it has one digit or two
			pick = number - 1
		}
		switch m := named().FindStringSubmatch(value); {
		case pick >= 0 && pick < len(arguments):
			x.given[x.columns[i]] = arguments[pick]
		case m != nil:
			x.given[x.columns[i]] = m[1]
		case pick < 0:
			x.given[x.columns[i]] = value
		}
	}
}

// argumentsBehind are what a call is given after the statement: in a list, in a tuple,
// or one after another.
func argumentsBehind(text string, at int) []string {
	quote := strings.IndexAny(text[at:min(len(text), at+400)], "\"'`")
	if quote < 0 {
		return nil
	}
	rest := strings.TrimLeft(text[at+quote:min(len(text), at+quote+1500)], "\"'`")
	comma := strings.TrimLeft(rest, " \t\r\n")
	if !strings.HasPrefix(comma, ",") {
		return nil
	}
	rest = strings.TrimLeft(comma[1:], " \t\r\n")
	if rest != "" && (rest[0] == '(' || rest[0] == '[') {
		return splitTop(inBrackets(rest, 0))
	}
	// Up to the bracket that ends the call.
	if given, ends := cutValue(rest, ""); ends {
		return splitTop(given)
	}
	return nil
}

var aWord = lazily(`[A-Za-z_]\w*`)

// wordsIn are the names in an expression, as columns would be called.
func wordsIn(expression string) []string {
	var words []string
	for _, w := range aWord().FindAllString(expression, 40) {
		words = append(words, snake(w))
	}
	return words
}

// gives tells whether an expression takes a field of the body.
func gives(expression, field string) bool { return slices.Contains(wordsIn(expression), snake(field)) }
