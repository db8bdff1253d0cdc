package proc

import "bytes"

// Splitter takes an output as it comes and tells its lines, at most [MaxLine] bytes of each.
type Splitter struct {
	// Tell is called with each line.
	Tell func(Line)

	held []byte // the line that has not ended yet
	cut  bool
}

// Write never fails: whoever reads the output must not be held up by it.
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

// Flush tells the last line where nothing ended it.
func (s *Splitter) Flush() {
	if len(s.held) > 0 {
		s.end()
	}
}

// end tells the line that is held.
func (s *Splitter) end() {
	s.Tell(Line{Text: string(bytes.TrimSuffix(s.held, []byte{'\r'})), Cut: s.cut})
	s.held, s.cut = s.held[:0], false
}
