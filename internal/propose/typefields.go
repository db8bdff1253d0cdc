package propose

import (
	"cmp"
	"regexp"
	"strings"
)

// modelFields are those of a pydantic model or a dataclass.
func modelFields(files []*source, name string, list []field) []field {
	class, ok := definition(files, name)
	if !ok || class.s.lang != python {
		return list
	}
	head := func(above int) string { return class.s.around(class.from, above, 0) }
	if !strings.Contains(head(1), "BaseModel") && !strings.Contains(head(2), "dataclass") && !strings.Contains(class.text(), "Field(") && !strings.Contains(head(0), "Schema") {
		return list
	}
	for _, h := range class.find(modelField(), 60) {
		given := h.group(3)
		spare := given != "" && !strings.Contains(given, "...") && (!strings.Contains(given, "Field(") || strings.Contains(given, "default"))
		list = addField(list, field{h.group(1), h.where(), kindOfField(h.group(2)), spare, ""})
	}
	return list
}

var (
	listWord = lazily(`(?:\b(?:con)?list|List|[sS]equence)\b|\[\]|[sS]et<`)
	mapWord  = lazily(`(?:\b(?:default)?dict|Dict(?:ionary)?|\bmap|Map(?:ping)?|\bobject|Object(?:Node)?)\b`)
)

// kindOfField is the kind of a field; several values in one are a list.
func kindOfField(text string) string {
	if listWord().MatchString(text) {
		return "list"
	}
	if mapWord().MatchString(text) {
		return "map"
	}
	if dateAlone().MatchString(text) {
		return "date"
	}
	if integerWord().MatchString(text) {
		return "numeric"
	}
	return kindOfWord(text + " " + strings.ToLower(text))
}

// classFields are those of a class or an interface of TypeScript.
func classFields(files []*source, name string, list []field) []field {
	class, ok := firstIn(only(files, node), regexp.MustCompile(`\b(?:class|interface)\s+`+regexp.QuoteMeta(name)+`\b[^{\n]*\{`))
	if !ok {
		return list
	}
	for _, h := range class.block().find(classField(), 60) {
		list = addField(list, field{h.group(1), h.where(), kindOfField(h.group(3)), h.group(2) == "?" || h.group(4) != "", ""})
	}
	return list
}

// goStruct is where a struct is declared, up to its opening brace.
func goStruct(name string) *regexp.Regexp {
	return regexp.MustCompile(`\btype\s+` + name + `\s+struct\s*\{`)
}

// goFields are those of the variable that a body is decoded into.
func goFields(x span, files []*source, variable string, list []field) []field {
	declared, ok := x.first(regexp.MustCompile(`\b` + variable + `\s*(?::=\s*(?:&|new\()?|\s)\s*(?:\w+\.)?(struct|[A-Z]\w*|[a-z]\w*)\b`))
	if !ok {
		return list
	}
	var fields span
	if kind := declared.group(1); kind == "struct" {
		open := strings.IndexByte(x.s.text[declared.end:x.to], '{')
		if open < 0 {
			return list
		}
		fields = x.inBrackets(declared.end + open)
	} else if named, ok := firstIn(files, goStruct(kind)); ok {
		fields = named.inside()
	} else {
		return list
	}
	for _, h := range fields.find(goField(), 60) {
		name, kind := h.group(1), h.group(2)
		spare := strings.HasPrefix(kind, "*")
		if tag := goTag().FindStringSubmatch(h.group(3)); tag != nil && tag[1] == "-" {
			continue
		} else if tag != nil && tag[1] != "" {
			name, spare = tag[1], spare || tag[2] != ""
		}
		list = addField(list, field{name, h.where(), kindOfField(kind), spare, ""})
	}
	return list
}

// javaFields are those of a record, a class with properties, or a data class.
func javaFields(files []*source, name string, list []field) []field {
	record := regexp.MustCompile(`\b(record|data class)\s+` + name + `\s*(?:<[^>]*>)?\(`)
	class := regexp.MustCompile(`\bclass\s+` + name + `\b[^{\n]*\{`)
	for _, s := range only(files, java) {
		if h, ok := s.whole().first(record); ok && h.group(1) == "record" {
			for _, m := range javaRecord().FindAllStringSubmatch(strings.ReplaceAll(h.inside().text(), "\n", " "), 60) {
				list = addField(list, field{cmp.Or(m[1], m[3]), h.where(), kindOfField(m[2]), false, ""})
			}
			return list
		} else if ok {
			for _, m := range kotlinParam().FindAllStringSubmatch(h.inside().text(), 60) {
				list = addField(list, field{m[1], h.where(), kindOfField(m[2]), m[3] != "" || strings.HasSuffix(m[2], "?"), ""})
			}
			return list
		}
		if h, ok := s.whole().first(class); ok {
			for _, m := range javaProp().FindAllStringSubmatch(h.text[h.end:h.block().to], 60) {
				list = addField(list, field{cmp.Or(m[1], m[3]), h.where(), kindOfField(m[2]), m[4] != "", ""})
			}
			return list
		}
	}
	return list
}
