package propose

import (
	"regexp"
	"strings"
)

// injected is where a field or a parameter of a Spring bean gets a property: the property's
// name is the group.
func injected(name string) *regexp.Regexp {
	return regexp.MustCompile(`@Value\(\s*"\$\{([\w.-]+)[^"]*"\s*\)[^;=(]{0,80}?\b` + regexp.QuoteMeta(name) + `\b`)
}

// propertyOf are the values of a property in application.properties and application.yml.
func propertyOf(files []*source, name string) []expression {
	var list []expression
	for _, s := range only(files, properties) {
		for _, p := range propertiesIn(s) {
			if relaxed(p.name) == relaxed(name) && p.text != "" && !strings.Contains(p.text, "${") {
				list = append(list, p.with(`"`+strings.Trim(p.text, `'"`)+`"`))
			}
		}
	}
	return list
}

// variableOfProperty follows Spring Boot's rule for variables: spring.datasource.url is
// SPRING_DATASOURCE_URL; see "Externalized Configuration" in its reference.
func variableOfProperty(name string) string {
	return strings.ToUpper(strings.NewReplacer("-", "", ".", "_").Replace(name))
}

// relaxed is a property's name as Spring Boot compares it: see "Relaxed Binding" in its
// reference.
func relaxed(name string) string {
	return strings.ToLower(strings.NewReplacer("-", "", "_", "").Replace(name))
}

// property is a line of such a file with its whole name.
type property struct {
	expression
	name string
}

var (
	propertyLine = lazily(`^[ \t]*([\w.\[\]-]+)[ \t]*[=:][ \t]*(.*?)[ \t]*$`)
	yamlLine     = lazily(`^([ ]*)([\w.-]+):(?:[ ]+(.*?))?[ \t]*$`)
)

// propertiesIn reads a file of properties line by line; of YAML it knows mappings in blocks.
func propertiesIn(s *source) []property {
	type level struct {
		indent int
		name   string
	}
	var above []level
	var list []property
	for n := 1; n < len(s.starts); n++ {
		line := strings.TrimRight(s.lines(n, n), "\r\n")
		if strings.HasSuffix(s.path, ".properties") {
			if m := propertyLine().FindStringSubmatch(line); m != nil {
				list = append(list, property{expression{s, s.starts[n-1], m[2]}, m[1]})
			}
			continue
		}
		m := yamlLine().FindStringSubmatch(line)
		if m == nil {
			continue
		}
		for len(above) > 0 && above[len(above)-1].indent >= len(m[1]) {
			above = above[:len(above)-1]
		}
		name := m[2]
		if len(above) > 0 {
			name = above[len(above)-1].name + "." + name
		}
		const longest = 200
		if m[3] == "" && len(name) < longest {
			above = append(above, level{len(m[1]), name})
		}
		list = append(list, property{expression{s, s.starts[n-1], m[3]}, name})
	}
	return list
}
