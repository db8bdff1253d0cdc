package jvm

import (
	"slices"
	"strings"
)

// maxManifestLineBytes leaves room for the line's end within the 72 bytes that the format allows.
const maxManifestLineBytes = 70

// jarManifest is the manifest of a jar file.
type jarManifest struct {
	// attributes are the lines of the main section, each joined with its continuations.
	attributes    []string
	otherSections string
}

func parseManifest(text string) jarManifest {
	text = strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(text)
	main, others, _ := strings.Cut(text, "\n\n")
	return jarManifest{strings.FieldsFunc(strings.ReplaceAll(main, "\n ", ""), func(r rune) bool { return r == '\n' }), others}
}

// get returns "" for a missing attribute. Of two with one name the JVM takes the last.
func (m jarManifest) get(name string) string {
	for _, line := range slices.Backward(m.attributes) {
		if isAttribute(line, name) {
			return strings.TrimSpace(line[len(name)+1:])
		}
	}
	return ""
}

// with returns a copy in which the attribute has the value.
func (m jarManifest) with(name, value string) jarManifest {
	others := slices.DeleteFunc(slices.Clone(m.attributes), func(line string) bool { return isAttribute(line, name) })
	return jarManifest{append(others, name+": "+value), m.otherSections}
}

func isAttribute(line, name string) bool {
	return len(line) > len(name) && strings.EqualFold(line[:len(name)+1], name+":")
}

func (m jarManifest) String() string {
	var text strings.Builder
	for _, line := range m.attributes {
		for room := maxManifestLineBytes; len(line) > room; room = maxManifestLineBytes - 1 {
			text.WriteString(line[:room] + "\n ")
			line = line[room:]
		}
		text.WriteString(line + "\n")
	}
	return text.String() + "\n" + m.otherSections
}
