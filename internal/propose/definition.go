package propose

var (
	pythonDefinition = lazily(`(?m)^[ \t]*(?:async def|def|class)\s+(\w+)`)
	braceDefinition  = lazily(`(?m)\b(?:function|class|interface|record|enum)\s+(\w+)[^\n;{]*\{|\bfunc\s+(?:\([^)\n]*\)\s*)?(\w+)\([^\n;]*\{|\b(?:const|let|var)\s+(\w+)\b[^\n;]*\{|\b(?:const|let|var)\s+(\w+)\s*=\s*(?:async\s*)?\([^()\n]*\)\s*=>[ \t]*\n|^[ \t]+(?:(?:public|private|protected|static|async|final|override|suspend|fun)\s+)*[\w<>,.\[\]? ]*\b(\w+)\([^;{}]{0,300}\)[^;{}\n]{0,100}\{`)
)

// definition finds a function or a class by its name: the first that a file has.
func definition(files []*source, name string) (span, bool) {
	for _, s := range files {
		if h, ok := s.definitions()[name]; ok {
			if s.lang == python {
				return span{s, h.at, endOfBlock(s, h.at)}, true
			}
			return h.block(), true
		}
	}
	return span{}, false
}

// definitions are the lines that open functions and classes, by their names.
func (s *source) definitions() map[string]hit {
	if s.defined != nil || !s.lang.isCode() {
		return s.defined
	}
	s.defined = map[string]hit{}
	pattern := braceDefinition()
	if s.lang == python {
		pattern = pythonDefinition()
	}
	const most = 10_000
	for _, h := range s.whole().find(pattern, most) {
		name := h.captured().text
		if _, known := s.defined[name]; !known && !isKeyword(name) {
			s.defined[name] = h
		}
	}
	return s.defined
}

// isKeyword: what stands before a bracket and a brace without being defined there.
func isKeyword(name string) bool {
	switch name {
	case "if", "for", "while", "switch", "catch", "return", "function", "func", "else", "with", "try", "when", "synchronized", "async", "await", "new":
		return true
	}
	return false
}
