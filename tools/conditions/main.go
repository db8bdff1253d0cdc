// Command conditions is a linter for expressions that join too many conditions, and for work in the header of an if. It reports only
// what a given commit does not have, so moving old code is free, and changing such code means splitting it.
package main

import (
	"errors"
	"fmt"
	"go/ast"
	"go/format"
	"go/parser"
	"go/token"
	"go/types"
	"log"
	"os"
	"os/exec"
	"slices"
	"strings"
)

const maxConditions = 3

func main() {
	log.SetFlags(0)
	if len(os.Args) != 3 {
		log.Fatal("usage: conditions COMMIT_FOR_EXPRESSIONS COMMIT_FOR_HEADERS")
	}
	dense, denseErr := findingsSince(os.Args[1], denseExpression)
	busy, busyErr := findingsSince(os.Args[2], busyHeader)
	if err := errors.Join(denseErr, busyErr); err != nil {
		log.Fatal(err)
	}
	for _, f := range append(dense, busy...) {
		fmt.Printf("%s: %s\n", f.position, f.advice)
	}
	if len(dense)+len(busy) > 0 {
		os.Exit(1)
	}
}

type finding struct {
	position     token.Position
	text, advice string
}

// rule returns no advice for a node that is fine.
type rule func(ast.Node) (advice string, code []ast.Node)

func denseExpression(n ast.Node) (string, []ast.Node) {
	count := countConditions(n)
	if count <= maxConditions {
		return "", nil
	}
	return fmt.Sprintf("this expression joins %d conditions, and the limit is %d: name a part of it, or return early", count, maxConditions), []ast.Node{n}
}

// busyHeader allows a declaration, and the assignment of an error that the condition is about.
func busyHeader(n ast.Node) (string, []ast.Node) {
	header, isIf := n.(*ast.IfStmt)
	if !isIf || header.Init == nil {
		return "", nil
	}
	if a, isAssignment := header.Init.(*ast.AssignStmt); isAssignment {
		setsError := types.ExprString(a.Lhs[len(a.Lhs)-1]) == "err" && strings.HasPrefix(types.ExprString(header.Cond), "err ")
		if a.Tok == token.DEFINE || setsError {
			return "", nil
		}
	}
	return "this if does work in its header: give that statement a line of its own", []ast.Node{header.Init, header.Cond}
}

// findingsSince compares the work tree in the current folder with a commit.
func findingsSince(commit string, check rule) ([]finding, error) {
	readOld := func(path string) ([]byte, error) { return git("show", commit+":"+path) }
	old, err := scanFiles(check, readOld, "diff", "--name-only", "-z", "--no-renames", "--diff-filter=MD", commit)
	if err != nil {
		return nil, err
	}
	changed, err := scanFiles(check, os.ReadFile, "diff", "--name-only", "-z", "--no-renames", "--diff-filter=MA", commit)
	if err != nil {
		return nil, err
	}
	untracked, err := scanFiles(check, os.ReadFile, "ls-files", "-z", "--others", "--exclude-standard")
	oldCount := map[string]int{}
	for _, e := range old {
		oldCount[e.text]++
	}
	return slices.DeleteFunc(append(changed, untracked...), func(e finding) bool {
		oldCount[e.text]--
		return oldCount[e.text] >= 0
	}), err
}

// scanFiles returns the findings in the Go files that a command of git lists.
func scanFiles(check rule, read func(path string) ([]byte, error), listCommand ...string) (found []finding, err error) {
	paths, err := git(append(listCommand, "--", "*.go")...)
	if err != nil {
		return nil, err
	}
	files := token.NewFileSet()
	for path := range strings.FieldsFuncSeq(string(paths), func(r rune) bool { return r == 0 }) {
		source, err := read(path)
		if err != nil {
			return nil, err
		}
		file, err := parser.ParseFile(files, path, source, parser.SkipObjectResolution)
		if err != nil {
			return nil, err
		}
		ast.Inspect(file, func(n ast.Node) bool {
			advice, code := check(n)
			if advice != "" {
				found = append(found, finding{files.Position(n.Pos()), textOf(code), advice})
			}
			_, isExpression := n.(ast.Expr)
			return advice == "" || !isExpression
		})
	}
	return found, nil
}

// textOf leaves out the line breaks, so that moved code is still the same.
func textOf(code []ast.Node) string {
	var text strings.Builder
	for _, n := range code {
		if e, isExpression := n.(ast.Expr); isExpression {
			text.WriteString(types.ExprString(e))
		} else {
			_ = format.Node(&text, token.NewFileSet(), n) // it has been parsed
		}
	}
	return strings.Join(strings.Fields(text.String()), "")
}

func countConditions(n ast.Node) int {
	switch e := n.(type) {
	case *ast.ParenExpr:
		return countConditions(e.X)
	case *ast.UnaryExpr:
		return countConditions(e.X)
	case *ast.BinaryExpr:
		if e.Op == token.LAND || e.Op == token.LOR {
			return countConditions(e.X) + countConditions(e.Y)
		}
	}
	return 1
}

func git(args ...string) ([]byte, error) {
	cmd := exec.Command("git", args...)
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("git %s: %w", strings.Join(args, " "), err)
	}
	return out, nil
}
