package repository

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/spec/brokers"
)

// mayNameDestination reports whether a package is a part of a destination, or is about the clients of one. The built-in
// outboxes are such clients, and the tracer has a table of the functions of client libraries.
func mayNameDestination(pkg string) bool {
	isCodec := path.Dir(pkg) == "internal/wire" && strings.HasSuffix(pkg, "wire")
	return isCodec || matches("internal/servers/destination/... internal/builtin/... internal/host/callsite/tracer", pkg)
}

// destinationsNamedIn returns the constants such as brokers.Kafka that a file uses. If source is nil, the file is read.
func destinationsNamedIn(t *testing.T, name string, source any) (named []string) {
	t.Helper()
	file, err := parser.ParseFile(token.NewFileSet(), name, source, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	kinds := slices.DeleteFunc(brokers.Kinds(), func(kind string) bool { return brokers.Of(kind).IsAbsent })
	for node := range ast.Preorder(file) {
		if s, ok := node.(*ast.SelectorExpr); ok && slices.Contains(kinds, strings.ToLower(s.Sel.Name)) {
			if pkg, ok := s.X.(*ast.Ident); ok && pkg.Name == "brokers" {
				named = append(named, s.Sel.Name)
			}
		}
	}
	return named
}

func TestTheRuleForDestinationsForbidsSomething(t *testing.T) {
	named := destinationsNamedIn(t, "a.go", "package a; var b = k == brokers.Kafka || brokers.Of(k).IsFinal || request.HTTP")
	if !slices.Equal(named, []string{"Kafka"}) || mayNameDestination("internal/wire") || !mayNameDestination("internal/wire/kafkawire") {
		t.Errorf("the rule finds %v, or does not tell a codec from the proxy", named)
	}
}

func TestOnlyADestinationsOwnCodeNamesIt(t *testing.T) {
	check := func(name string, _ fs.DirEntry, err error) error {
		isProduct := strings.HasSuffix(name, ".go") && !strings.HasSuffix(name, "_test.go")
		if isProduct && !mayNameDestination(filepath.ToSlash(filepath.Dir(name))) {
			for _, kind := range destinationsNamedIn(t, name, nil) {
				t.Errorf("%s names brokers.%s: read a field of brokers.Descriptor, so that a new destination need not change this file", name, kind)
			}
		}
		return err
	}
	for _, root := range []string{"cmd", "harness", "internal", "properties"} {
		if err := filepath.WalkDir(root, check); err != nil {
			t.Fatal(err)
		}
	}
}
