package propose

import (
	"cmp"
	"path"
	"regexp"
	"slices"
	"strings"
	"unicode"
)

// expression is what is written at a place of a program.
type expression struct {
	*source
	at   int
	text string
}

func (e expression) where() Place { return e.place(e.at) }

// with is another expression at the same place.
func (e expression) with(text string) expression { return expression{e.source, e.at, text} }

// meaning is a text that an expression stands for, and where that is written.
type meaning struct {
	text  string
	where Place
}

// mostSteps is how many names are followed from an expression to a text.
const mostSteps = 5

var (
	// converted is a text in another type: &topic, []byte("orders"), Topic.ORDERS.value.
	converted = lazily(`^(?:\w+\.)?(?:String|str|StringEncoder|ByteEncoder|\[\]byte|Buffer\.from|requireNonNull)\(([^()]*)\)$`)
	unwrapped = lazily(`(?:\.(?:value|getValue|encode|toString|getBytes|getTopic|topicName)(?:\(\))?|!)$`)
	formatted = lazily(`^(?:fmt\.Sprintf|String\.format)\(\s*("[^"\n]*")`)
	// either is one of two expressions, as Python and the others write it.
	either = lazily(`^[^?\n]+\?\s*([^?:\n]+?)\s*:\s*([^?:\n]+)$|^(\S+)\s+if\s[^\n]+\selse\s+(\S+)$`)
	aClass = lazily(`^\s*(?:(?:export|public|abstract|final|data|default)\s+)*class\b`)
)

// written is an expression that is a text or a name, and nothing behind it.
const written = `[bf]?(['"` + "`" + `][^'"` + "`" + `\n]*['"` + "`" + `]|&?[A-Za-z_][\w.]*)\s*(?:as const\s*)?(?:[;,)}#]|//|$)`

// meanings are the texts that an expression can stand for, as far as names can be followed;
// none where it takes them from outside, or from a row.
func (e expression) meanings(files []*source, steps int) []meaning {
	text := strings.TrimLeft(strings.TrimSpace(e.text), "&*")
	if m := converted().FindStringSubmatch(text); m != nil {
		text = strings.TrimSpace(m[1])
	}
	text = cmp.Or(submatch(formatted(), text), text)
	if m := either().FindStringSubmatch(text); m != nil && steps > 0 {
		one := e.with(m[1]+m[3]).meanings(files, steps-1)
		return append(one, e.with(m[2]+m[4]).meanings(files, steps-1)...)
	}
	if parts := joined(text); len(parts) > 1 && steps > 0 {
		return e.joinedMeanings(parts, files, steps-1)
	}
	if m := aString().FindStringSubmatch(text); m != nil {
		return []meaning{{replaced().ReplaceAllString(m[1], "*"), e.where()}}
	}
	text = unwrapped().ReplaceAllString(text, "")
	if steps == 0 || !fieldName().MatchString(text) {
		return nil
	}
	var list []meaning
	for _, next := range e.with(text).given(files) {
		for _, m := range next.meanings(files, steps-1) {
			if !slices.ContainsFunc(list, func(o meaning) bool { return o.text == m.text }) {
				list = append(list, m)
			}
		}
	}
	return list
}

// joined are the parts of a text that is put together: prefix + ".orders".
func joined(text string) []string {
	if !strings.Contains(text, "+") {
		return nil
	}
	var parts []string
	for _, part := range strings.Split(text, "+") {
		if part = strings.TrimSpace(part); strings.Count(part, `"`)%2+strings.Count(part, "'")%2 > 0 {
			return nil // the sign is in a text
		}
		parts = append(parts, part)
	}
	return parts
}

// joinedMeanings is one text, with * for the parts that are not known.
func (e expression) joinedMeanings(parts []string, files []*source, steps int) []meaning {
	whole := meaning{where: e.where()}
	known := false
	for _, part := range parts {
		switch list := e.with(part).meanings(files, steps); {
		case len(list) == 1:
			whole.text += list[0].text
			known = true
		case !strings.HasSuffix(whole.text, "*"):
			whole.text += "*"
		}
	}
	if !known {
		return nil
	}
	return []meaning{whole}
}

// given are the expressions that a name is set to.
func (e expression) given(files []*source) []expression {
	holder, name := "", e.text
	if dot := strings.LastIndex(name, "."); dot >= 0 {
		holder, name = name[:dot], name[dot+1:]
		holder = holder[strings.LastIndex(holder, ".")+1:]
	}
	if name == "" {
		return nil
	}
	if property := submatch(injected(name), e.source.text); property != "" && e.lang == java {
		return propertyOf(files, property)
	}
	if holder != "" {
		return e.held(files, holder, name)
	}
	set := assignment(name)
	for _, f := range e.functions() { // the innermost first
		if list := setIn(span{e.source, f.from, e.at}, set); len(list) > 0 {
			return list[len(list)-1:]
		}
		if list, is := f.handed(files, name); is {
			return list
		}
	}
	if list := setIn(e.whole(), set); len(list) > 0 {
		return list[:1]
	}
	constant := unicode.IsUpper(rune(name[0]))
	entry := regexp.MustCompile(`(?m)(?:^|[{,])\s*['"]?` + regexp.QuoteMeta(name) + `['"]?\s*:\s*` + written)
	for _, s := range files {
		for _, x := range setIn(s.whole(), set) {
			if constant || len(x.functions()) == 0 {
				return []expression{x}
			}
		}
		if list := setIn(s.whole(), entry); constant && len(list) > 0 { // imported by its name
			return list[:1]
		}
	}
	return nil
}

// assignment is where a name is set, with its type or without.
func assignment(name string) *regexp.Regexp {
	return regexp.MustCompile(`(?m)(?:^|[^\w.])` + regexp.QuoteMeta(name) + `(?:[ \t]+\w+|\s*:\s*[\w.\[\]<>]+)?\s*:?=\s*` + written)
}

// setIn are the expressions that a pattern finds in a part of a file.
func setIn(x span, set *regexp.Regexp) []expression {
	var list []expression
	for _, h := range x.find(set, 20) {
		list = append(list, h.part(1))
	}
	return list
}

// held are the expressions that a field is set to: one of a class or an object by this name,
// of the object at hand, or of a module.
func (e expression) held(files []*source, holder, name string) []expression {
	quotedName := regexp.QuoteMeta(name)
	field := regexp.MustCompile(`(?m)(?:^|[^\w.])['"]?` + quotedName + `['"]?\s*(?::\s*[\w.]+\s*=|[:=(])\s*` + written)
	begins := regexp.MustCompile(`\b(?:class|enum|object|interface)\s+` + regexp.QuoteMeta(holder) + `\b|\b` + regexp.QuoteMeta(holder) + `\s*(?::[^=\n]*)?=\s*(?:Object\.freeze\(\s*)?\{`)
	for _, s := range append([]*source{e.source}, files...) {
		h, ok := s.whole().first(begins)
		if !ok {
			continue
		}
		end := endOfBlock(s, h.at)
		if s.lang != python || strings.HasSuffix(h.group(0), "{") {
			end = behindBraces(s.text, h.at)
		}
		if list := setIn(span{s, h.at, end}, field); len(list) > 0 {
			return list[:1]
		}
	}
	if holder == "this" || holder == "self" || len(holder) == 1 {
		own := regexp.MustCompile(`(?m)(?:\b(?:this|self|` + regexp.QuoteMeta(holder) + `)\.` + quotedName + `|(?:^|[{,])\s*` + quotedName + `|(?:^|[^\w.])[\w<>]+\s+` + quotedName + `)(?:\s*:\s*\w+\s*=|\s*[:=])\s*` + written)
		return setIn(e.whole(), own)
	}
	set := assignment(name)
	for _, s := range files {
		module := strings.TrimSuffix(path.Base(s.path), path.Ext(s.path)) == holder || path.Base(path.Dir(s.path)) == holder
		if list := setIn(s.whole(), set); len(list) > 0 && (module || unicode.IsUpper(rune(name[0]))) {
			return list[:1]
		}
	}
	return nil
}

// function is a function or a class that a place lies in.
type function struct {
	span
	name string
}

// functions are those around an expression, the innermost first.
func (e expression) functions() []function {
	var list []function
	for name := range e.definitions() {
		if x, _ := definition([]*source{e.source}, name); x.from <= e.at && e.at < x.to {
			list = append(list, function{x, name})
		}
	}
	slices.SortFunc(list, func(a, b function) int { return b.from - a.from })
	return list
}

// parameters are those of a function as they are written; none of a class.
func (f function) parameters() []string {
	head := regexp.MustCompile(regexp.QuoteMeta(f.name) + `\s*(?::[^=\n]*)?(?:=\s*(?:async\s*)?(?:function\s*)?)?(\()`).FindStringSubmatchIndex(f.text())
	if head == nil || aClass().MatchString(f.text()) {
		return nil
	}
	return slices.DeleteFunc(splitTop(inBrackets(f.text(), head[2])), func(p string) bool {
		return slices.Contains([]string{"self", "cls"}, strings.TrimSpace(p))
	})
}

// handed are the expressions that the callers of a function give for a parameter. is: it has
// one of this name.
func (f function) handed(files []*source, name string) (list []expression, is bool) {
	word := regexp.MustCompile(`\b` + regexp.QuoteMeta(name) + `\b`)
	place := slices.IndexFunc(f.parameters(), func(p string) bool {
		p, _, _ = strings.Cut(p, "=")
		return word.MatchString(p)
	})
	if place < 0 {
		return nil, false
	}
	called := f.name
	if called == "__init__" || called == "constructor" {
		around := expression{source: f.s, at: f.from}.functions()
		class := slices.IndexFunc(around, func(outer function) bool { return aClass().MatchString(outer.text()) })
		if class < 0 {
			return nil, true
		}
		called = around[class].name
	}
	for _, call := range callsOf(called, files) {
		if text := argument(call.arguments(), name, place); text != "" {
			list = append(list, expression{call.source, call.at, text})
		}
	}
	return list, true
}

// callsOf are the places where a function is called by its name.
func callsOf(name string, files []*source) []hit {
	called := regexp.MustCompile(`\b` + regexp.QuoteMeta(name) + `\(\s*`)
	var list []hit
	for _, s := range files {
		defined := s.definitions()[name]
		for _, h := range s.whole().find(called, 20) {
			if defined.at <= h.at && h.at < defined.end || publishMade().MatchString(h.before()) {
				continue
			}
			list = append(list, h)
		}
	}
	return list
}
