package proc

import "bytes"

// Splitter is a writer that splits its input into lines, each cut to [MaxLine] bytes.
type Splitter struct {
	// OnLine is called with each line.
	Tell func(Line)

	held []byte // the current, unfinished line
	cut  bool
}

// Write never fails, so that it cannot stop the reading of an output.
func (s *Splitter) Write(p []byte) (int, error) {
	for part := range bytes.Lines(p) {
		part, ended := bytes.CutSuffix(part, []byte{'\n'})
		if room := MaxLine - len(s.held); len(part) > room {
			part, s.cut = part[:room], true
		}
		s.held = append(s.held, part...)
		if ended {
			s.end()
		}
	}
	return len(p), nil
}

// Flush emits the last line if it has no line ending.
func (s *Splitter) Flush() {
	if len(s.held) > 0 {
		s.end()
	}
}

// emit passes the current line to OnLine.
func (s *Splitter) end() {
	s.Tell(Line{Text: string(bytes.TrimSuffix(s.held, []byte{'\r'})), Cut: s.cut})
	s.held, s.cut = s.held[:0], false
}
