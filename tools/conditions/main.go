// Command conditions is a linter for expressions that join too many conditions. It reports only those that a given commit
// does not have, so moving old code is free, and changing such an expression means splitting it.
package main

import (
	"fmt"
	"go/ast"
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
	if len(os.Args) != 2 {
		log.Fatal("usage: conditions COMMIT")
	}
	found, err := denseExpressionsSince(os.Args[1])
	if err != nil {
		log.Fatal(err)
	}
	for _, e := range found {
		fmt.Printf("%s: this expression joins %d conditions, and the limit is %d: name a part of it, or return early\n", e.position, e.conditions, maxConditions)
	}
	if len(found) > 0 {
		os.Exit(1)
	}
}

type denseExpression struct {
	position   token.Position
	text       string
	conditions int
}

// denseExpressionsSince compares the work tree in the current folder with a commit.
func denseExpressionsSince(commit string) ([]denseExpression, error) {
	readOld := func(path string) ([]byte, error) { return git("show", commit+":"+path) }
	old, err := scanFiles(readOld, "diff", "--name-only", "-z", "--no-renames", "--diff-filter=MD", commit)
	if err != nil {
		return nil, err
	}
	changed, err := scanFiles(os.ReadFile, "diff", "--name-only", "-z", "--no-renames", "--diff-filter=MA", commit)
	if err != nil {
		return nil, err
	}
	untracked, err := scanFiles(os.ReadFile, "ls-files", "-z", "--others", "--exclude-standard")
	oldCount := map[string]int{}
	for _, e := range old {
		oldCount[e.text]++
	}
	return slices.DeleteFunc(append(changed, untracked...), func(e denseExpression) bool {
		oldCount[e.text]--
		return oldCount[e.text] >= 0
	}), err
}

// scanFiles returns the dense expressions of the Go files that a command of git lists.
func scanFiles(read func(path string) ([]byte, error), listCommand ...string) (found []denseExpression, err error) {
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
			count := countConditions(n)
			if count > maxConditions {
				found = append(found, denseExpression{files.Position(n.Pos()), types.ExprString(n.(ast.Expr)), count})
			}
			return count <= maxConditions
		})
	}
	return found, nil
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
