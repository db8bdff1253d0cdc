package hints

import (
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"

	"mvdan.cc/sh/v3/expand"
	"mvdan.cc/sh/v3/syntax"

	"github.com/outboxtest/outboxtest/internal/spec/shellwords"
)

// maxWordBytes stops variables that repeat each other from growing without end.
const maxWordBytes = 4096

// script lists the simple commands that a shell would run for a text. It runs nothing.
type script struct {
	env   map[string]string
	args  []string
	calls [][]string
}

// callsOf returns the words of each command. Assignments stay in front of their command, as NAME=value.
// A command that runs in the background is followed by the command "&".
func callsOf(text string, env map[string]string, args []string) [][]string {
	file, err := syntax.NewParser().Parse(strings.NewReader(text), "")
	if err != nil {
		return nil
	}
	s := script{env: map[string]string{}, args: args}
	maps.Copy(s.env, env)
	for i, arg := range args {
		s.env[strconv.Itoa(i+1)] = arg
	}
	s.read(file.Stmts...)
	return s.calls
}

// read passes over loops and conditions, with which an entrypoint mostly waits for its servers.
func (s *script) read(statements ...*syntax.Stmt) {
	for _, statement := range statements {
		switch c := statement.Cmd.(type) {
		case *syntax.CallExpr:
			s.readCall(c.Assigns, c.Args)
		case *syntax.DeclClause:
			s.readCall(c.Args, nil)
		case *syntax.BinaryCmd:
			if s.read(c.X); c.Op == syntax.AndStmt {
				s.read(c.Y)
			}
		case *syntax.CaseClause:
			s.read(s.chosenBranch(c)...)
		}
		if statement.Background {
			s.calls = append(s.calls, []string{"&"})
		}
	}
}

func (s *script) chosenBranch(c *syntax.CaseClause) []*syntax.Stmt {
	for _, item := range c.Items {
		for _, pattern := range item.Patterns {
			if isMatch, _ := path.Match(s.text(pattern), path.Base(s.text(c.Word))); isMatch {
				return item.Stmts
			}
		}
	}
	return nil
}

func (s *script) readCall(assignments []*syntax.Assign, args []*syntax.Word) {
	var words []string
	for _, a := range assignments {
		if a.Name != nil && a.Value != nil {
			s.env[a.Name.Value] = s.text(a.Value)
			words = append(words, a.Name.Value+"="+s.env[a.Name.Value])
		}
	}
	for _, word := range args {
		words = append(words, s.fields(word)...)
	}
	if len(words) > 0 && len(words)+len(s.calls) < maxValues {
		s.calls = append(s.calls, words)
	}
}

func (s *script) fields(word *syntax.Word) []string {
	var written strings.Builder
	_ = syntax.NewPrinter().Print(&written, word) // a builder takes everything
	if slices.Contains([]string{"$@", "${@}", "$*"}, strings.Trim(written.String(), `"`)) {
		return s.args
	}
	if _, isVariable := word.Parts[0].(*syntax.ParamExp); isVariable {
		return strings.Fields(s.text(word))
	}
	return []string{s.text(word)}
}

// text returns "" for a word that needs the output of a command.
func (s *script) text(word *syntax.Word) (text string) {
	defer func() { _ = recover() }() // the library panics at a process substitution
	text, _ = expand.Literal(&expand.Config{Env: expand.FuncEnviron(func(name string) string { return s.env[name] })}, word)
	return text[:min(len(text), maxWordBytes)]
}

// shellLine returns the words as a user would type them.
func (p patterns) shellLine(words []string) string {
	return shellwords.JoinFunc(words, func(word string) bool { return p.matches(`^([\w./:=@%+,-]|\{\{\.Port\}\})+$`, word) })
}
