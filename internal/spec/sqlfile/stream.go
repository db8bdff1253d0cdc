package sqlfile

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"iter"
	"strings"
	"unicode/utf8"
)

const (
	// PartSize is how much of a file is held in memory, unless one statement is longer.
	PartSize = 4 << 20
	// maxPartSize limits a statement, without the rows of a COPY.
	maxPartSize = 256 << 20
)

// part is what whole lines of a file have given.
type part struct {
	statements []Statement
	// usedBytes is the length of their text. The rest may be unfinished, and begins the next part.
	usedBytes int
	// endsInRows means that the rows of the last statement go on.
	endsInRows bool
}

type partReader func(sql string, isLast bool) (part, *Problem)

// Stream is [Read] for a file of any size. A problem ends the sequence.
func Stream(r io.Reader, server Server) iter.Seq2[Statement, *Problem] {
	return stream(r, PartSize, newFile(server).readPart)
}

// StreamMySQL is [ReadMySQL] for a file of any size.
func StreamMySQL(r io.Reader) iter.Seq2[Statement, *Problem] {
	return stream(r, PartSize, newMySQLFile().readPart)
}

func stream(r io.Reader, size int, read partReader) iter.Seq2[Statement, *Problem] {
	return func(yield func(Statement, *Problem) bool) {
		for s := (&source{lines: bufio.NewReaderSize(r, 64<<10), size: size}); !s.hasEnded; {
			statements, problem := s.next(read)
			if problem != nil {
				yield(Statement{}, problem)
				return
			}
			for _, statement := range statements {
				if !yield(statement, nil) {
					return
				}
			}
		}
	}
}

// source cuts a file into parts.
type source struct {
	lines *bufio.Reader
	size  int
	// rest has been read and not used, and offset counts the characters before it.
	rest     string
	offset   int
	hasEnded bool
}

func (s *source) next(read partReader) ([]Statement, *Problem) {
	sql, err := s.readLines()
	if err != nil {
		return nil, &Problem{What: err.Error(), Fix: "check that the file is a whole dump, or write it again as plain SQL"}
	}
	p, problem := read(sql, s.hasEnded)
	if problem != nil {
		problem.Position += s.offset
		return nil, problem
	}
	for i := range p.statements {
		p.statements[i].Offset += s.offset
	}
	if p.endsInRows {
		p.statements[len(p.statements)-1].moreRows = &rowReader{source: s}
	}
	s.rest, s.offset = sql[p.usedBytes:], s.offset+utf8.RuneCountInString(sql[:p.usedBytes])
	return p.statements, nil
}

// readLines at least doubles the rest, so that a long statement is scanned only a few times.
func (s *source) readLines() (string, error) {
	var text strings.Builder
	for text.WriteString(s.rest); text.Len() <= maxPartSize; {
		line, err := s.lines.ReadSlice('\n')
		text.Write(line)
		switch s.hasEnded = errors.Is(err, io.EOF); {
		case s.hasEnded, err == nil && text.Len() >= max(s.size, 2*len(s.rest)):
			return text.String(), nil
		case err != nil && !errors.Is(err, bufio.ErrBufferFull):
			return "", err
		}
	}
	return "", fmt.Errorf("a statement has more than %d MiB, or a quote never ends", maxPartSize/2>>20)
}

// AllRows returns the rows of a COPY. They must be read to their end before the next statement is taken.
func (s Statement) AllRows() io.Reader {
	if s.moreRows == nil {
		return strings.NewReader(s.Rows)
	}
	return io.MultiReader(strings.NewReader(s.Rows), s.moreRows)
}

// rowReader reads a source up to the line that ends a COPY.
type rowReader struct {
	source   *source
	unread   []byte
	isInLine bool
	err      error
}

func (r *rowReader) Read(into []byte) (n int, _ error) {
	for n < len(into) {
		if len(r.unread) == 0 {
			if r.err != nil {
				return n, r.err
			}
			r.readLine()
		}
		copied := copy(into[n:], r.unread)
		r.unread, n = r.unread[copied:], n+copied
	}
	return n, nil
}

func (r *rowReader) readLine() {
	r.unread, r.err = r.source.lines.ReadSlice('\n')
	r.source.offset += utf8.RuneCount(r.unread)
	if !r.isInLine && string(bytes.TrimRight(r.unread, "\r\n")) == endOfRows {
		r.unread, r.err = nil, io.EOF
	}
	if r.isInLine = errors.Is(r.err, bufio.ErrBufferFull); r.isInLine {
		r.err = nil
	}
}
