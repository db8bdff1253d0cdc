// Package startscript finds the SQL that a shell script of docker-entrypoint-initdb.d would give to psql. Such scripts often create the
// service's roles. The package interprets the script itself: it starts no program and opens no file.
package startscript

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"mvdan.cc/sh/v3/expand"
	"mvdan.cc/sh/v3/interp"
	"mvdan.cc/sh/v3/syntax"

	"github.com/outboxtest/outboxtest/internal/spec/lists"
)

// These limits end a script that would never end.
const maxCalls, maxSQLBytes, maxTime = 1000, 1 << 20, time.Minute

// Is reports whether a schema file is such a script.
func Is(name string) bool { return path.Ext(name) == ".sh" }

// Variables returns the names of the variables that a script reads.
func Variables(script string) (names []string) {
	file, err := parse(script)
	if err != nil {
		return nil
	}
	for node := range syntax.Preorder(file) {
		if p, isVariable := node.(*syntax.ParamExp); isVariable && p.Param != nil {
			names = lists.AppendNew(names, p.Param.Value)
		}
	}
	return names
}

func parse(script string) (*syntax.File, error) {
	file, err := syntax.NewParser().Parse(strings.NewReader(strings.ReplaceAll(script, "\r\n", "\n")), "")
	if err != nil {
		return nil, err
	}
	for node := range syntax.Preorder(file) {
		switch node.(type) {
		case *syntax.ProcSubst, *syntax.WhileClause, *syntax.CStyleLoop: // the first makes a file, and the others may never end
			return nil, fmt.Errorf("line %d has a loop or a process substitution", node.Pos().Line())
		}
	}
	return file, nil
}

// SQL returns all that the script sends to psql. It returns an error for a script that does anything else of importance.
func SQL(script string, env map[string]string) (_ string, err error) {
	file, err := parse(script)
	if err != nil {
		return "", err
	}
	user := cmp.Or(env["POSTGRES_USER"], "postgres")
	pairs := []string{"POSTGRES_USER=" + user, "POSTGRES_DB=" + user}
	for name, value := range env {
		pairs = append(pairs, name+"="+value)
	}
	s := &shell{}
	runner, err := interp.New(interp.Env(expand.ListEnviron(pairs...)), interp.Dir(os.TempDir()), interp.CallHandler(s.count), interp.OpenHandler(openNothing),
		interp.ReadDirHandler2(func(context.Context, string) ([]fs.DirEntry, error) { return nil, fs.ErrNotExist }),
		interp.ExecHandlers(func(interp.ExecHandlerFunc) interp.ExecHandlerFunc { return s.execute }))
	if err != nil {
		return "", err
	}
	defer func() {
		if failure := recover(); failure != nil { // the library panics at some options and builtins
			err = fmt.Errorf("its shell is not understood: %v", failure)
		}
	}()
	ctx, cancel := context.WithTimeout(context.Background(), maxTime)
	defer cancel()
	err = runner.Run(ctx, file)
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.sql.String(), cmp.Or(s.refusal, err)
}

// shell is safe for concurrent use, because the commands of a pipeline run side by side.
type shell struct {
	mu        sync.Mutex
	sql       strings.Builder
	callCount int
	// refusal counts even if the script ignores the failure.
	refusal error
}

func (s *shell) refuse(err error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.refusal = cmp.Or(s.refusal, err)
	return err
}

func (s *shell) count(_ context.Context, args []string) ([]string, error) {
	s.mu.Lock()
	s.callCount++
	isTooLong := s.callCount > maxCalls || s.sql.Len() > maxSQLBytes
	s.mu.Unlock()
	switch {
	case isTooLong:
		return nil, s.refuse(errors.New("it is too long"))
	case slices.Contains([]string{"eval", "source", ".", "kill"}, args[0]):
		return nil, s.refuse(fmt.Errorf("it runs %s", args[0]))
	}
	return args, nil
}

type nothing struct{ io.Writer }

func (nothing) Read([]byte) (int, error) { return 0, io.EOF }
func (nothing) Close() error             { return nil }

func openNothing(_ context.Context, name string, _ int, _ os.FileMode) (io.ReadWriteCloser, error) {
	if name == os.DevNull {
		return nothing{io.Discard}, nil
	}
	return nil, fmt.Errorf("it opens %s", name)
}

func (s *shell) execute(ctx context.Context, args []string) error {
	streams := interp.HandlerCtx(ctx)
	input := func() string {
		if streams.Stdin == nil {
			return ""
		}
		text, _ := io.ReadAll(io.LimitReader(streams.Stdin, maxSQLBytes+1)) // a pipe of our own
		return string(text)
	}
	switch program := path.Base(args[0]); {
	case program == "psql":
		sql, err := sqlOfCall(args[1:], input)
		if err != nil {
			return s.refuse(err)
		}
		s.mu.Lock()
		defer s.mu.Unlock()
		s.sql.WriteString(sql)
		return nil
	case program == "cat" && len(args) == 1:
		_, err := io.WriteString(streams.Stdout, input())
		return err
	case program == "grep" && input() == "": // a new server has nothing of what a script looks for
		return interp.ExitStatus(1)
	case program == "createdb", program == "pg_isready":
		return nil
	}
	return s.refuse(fmt.Errorf("it runs %s", args[0]))
}
