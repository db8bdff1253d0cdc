package proc

import "bytes"

// LineSplitter is a writer that splits its input into lines. Each line is truncated to [MaxLineBytes].
type LineSplitter struct {
	// OnLine is called with each line.
	OnLine func(Line)

	currentLine []byte // the current, unfinished line
	isTruncated bool
}

// Write never fails, so an io.Copy into the splitter always reads its source to the end.
func (s *LineSplitter) Write(p []byte) (int, error) {
	for part := range bytes.Lines(p) {
		part, ended := bytes.CutSuffix(part, []byte{'\n'})
		if room := MaxLineBytes - len(s.currentLine); len(part) > room {
			part, s.isTruncated = part[:room], true
		}
		s.currentLine = append(s.currentLine, part...)
		if ended {
			s.emitLine()
		}
	}
	return len(p), nil
}

// Flush passes the last line to OnLine if that line has no line ending.
func (s *LineSplitter) Flush() {
	if len(s.currentLine) > 0 {
		s.emitLine()
	}
}

// emitLine passes the current line to OnLine.
func (s *LineSplitter) emitLine() {
	s.OnLine(Line{Text: string(bytes.TrimSuffix(s.currentLine, []byte{'\r'})), IsTruncated: s.isTruncated})
	s.currentLine, s.isTruncated = s.currentLine[:0], false
}
