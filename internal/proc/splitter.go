package proc

import "bytes"

// LineSplitter is a writer that splits its input into lines. Each line is truncated to [MaxLineBytes].
type Splitter struct {
	// OnLine is called with each line.
	OnLine func(Line)

	current []byte // the current, unfinished line
	cut     bool
}

// Write never fails, so an io.Copy into the splitter always reads its source to the end.
func (s *Splitter) Write(p []byte) (int, error) {
	for part := range bytes.Lines(p) {
		part, ended := bytes.CutSuffix(part, []byte{'\n'})
		if room := MaxLine - len(s.current); len(part) > room {
			part, s.cut = part[:room], true
		}
		s.current = append(s.current, part...)
		if ended {
			s.emit()
		}
	}
	return len(p), nil
}

// Flush passes the last line to OnLine if that line has no line ending.
func (s *Splitter) Flush() {
	if len(s.current) > 0 {
		s.emit()
	}
}

// emit passes the current line to OnLine.
func (s *Splitter) emit() {
	s.OnLine(Line{Text: string(bytes.TrimSuffix(s.current, []byte{'\r'})), Cut: s.cut})
	s.current, s.cut = s.current[:0], false
}
