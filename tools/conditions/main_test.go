package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"os"
	"slices"
	"strings"
	"testing"
)

func TestOnlyNewDenseExpressionsAreReported(t *testing.T) {
	const old = "a && b && c && d"
	for name, c := range map[string]struct {
		inOldFile, inNewFile string
		want                 []string
	}{
		"three conditions": {old, "a && b || c", nil},
		"four conditions":  {old, "a &&\n!(b || c) || d", []string{"new.go: 4"}},
		"in a call":        {old, "a && f(a || b || c || d || e)", []string{"new.go: 5"}},
		"moved":            {"a", "a && b &&\nc && d", nil},
		"copied":           {old, old, []string{"new.go: 4"}},
		"extended":         {old + " && e", "a", []string{"old.go: 5"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			writeExpression(t, "old.go", old)
			commitAll(t)
			writeExpression(t, "old.go", c.inOldFile)
			writeExpression(t, "new.go", c.inNewFile)
			found, err := findingsSince("HEAD", denseExpression)
			var got []string
			for _, e := range found {
				got = append(got, fmt.Sprintf("%s: %s", e.position.Filename, strings.Fields(e.advice)[3]))
			}
			if err != nil || !slices.Equal(got, c.want) {
				t.Errorf("got %v, %v; want %v", got, err, c.want)
			}
		})
	}
}

func TestAnIfMayOnlyDeclareOrTestAnError(t *testing.T) {
	for header, isRefused := range map[string]bool{
		"ok": false, "x := f(); ok": false, "x, err = f(); err != nil": false,
		"x = f(); x > 0": true, "err = f(); ok": true, "n++; n > 1": true, "f(); ok": true,
	} {
		function, err := parser.ParseExpr("func() { if " + header + " {} }")
		if err != nil {
			t.Fatal(err)
		}
		if advice, _ := busyHeader(function.(*ast.FuncLit).Body.List[0]); (advice != "") != isRefused {
			t.Errorf("%s: got %q", header, advice)
		}
	}
}

func writeExpression(t *testing.T, path, expression string) {
	t.Helper()
	if err := os.WriteFile(path, []byte("package p\nvar _ = "+expression+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
}

func commitAll(t *testing.T) {
	t.Helper()
	t.Setenv("GIT_CONFIG_GLOBAL", os.DevNull)
	for _, args := range [][]string{{"init", "-q", "-b", "main"}, {"add", "."}, {"-c", "user.name=test", "-c", "user.email=test@localhost", "commit", "-q", "-m", "Start"}} {
		if _, err := git(args...); err != nil {
			t.Fatal(err)
		}
	}
}
