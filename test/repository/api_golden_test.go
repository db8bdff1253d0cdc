package repository

import (
	"flag"
	"fmt"
	"go/types"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"golang.org/x/tools/go/packages"
)

var update = flag.Bool("update", false, "add what is new in the public packages to testdata/api.golden")

// Most public types are aliases of internal ones, so a refactoring can change the public API without touching a public
// package. The golden file has one line for each promised name, field and method. The flag -update only adds lines.
func TestThePublicAPIKeepsEveryPromisedName(t *testing.T) {
	const golden = "test/repository/testdata/api.golden"
	text, err := os.ReadFile(golden)
	if err != nil {
		t.Fatal(err)
	}
	promised := strings.FieldsFunc(string(text), func(r rune) bool { return r == '\n' })
	offered := describeAPI(loadPublicPackages(t))
	for _, line := range promised {
		if _, found := slices.BinarySearch(offered, line); !found {
			t.Errorf("the public API no longer has: %s", line)
		}
	}
	added := slices.DeleteFunc(offered, func(line string) bool { return slices.Contains(promised, line) })
	if len(added) == 0 {
		return
	}
	if !*update {
		t.Fatalf("the public API has grown; to promise these lines, run the test with -update:\n%s", strings.Join(added, "\n"))
	}
	all := slices.Sorted(slices.Values(append(promised, added...)))
	if err := os.WriteFile(golden, []byte(strings.Join(all, "\n")+"\n"), 0o644); err != nil {
		t.Fatal(err)
	}
}

// describeAPI returns the sorted lines of the golden file. A type has its public name in them, so that the lines stay
// the same when the type moves to another internal package.
func describeAPI(loaded []*packages.Package) []string {
	publicNames := publicTypeNames(loaded)
	lines := map[string]bool{}
	add := func(format string, args ...any) {
		line := fmt.Sprintf(format, args...)
		lines[qualifiedName.ReplaceAllStringFunc(line, func(name string) string { return publicName(publicNames, name) })] = true
	}
	for _, object := range exported(loaded) {
		name := object.Pkg().Name() + "." + object.Name()
		switch object := object.(type) {
		case *types.Const:
			add("%s: const %s = %s", name, object.Type(), object.Val().ExactString())
		case *types.TypeName:
			describeType(name, types.Unalias(object.Type()), publicNames, add)
		default:
			add("%s: %s", name, withoutParameterNames(object.Type()))
		}
	}
	return slices.Sorted(maps.Keys(lines))
}

func describeType(name string, t types.Type, publicNames map[string]string, add func(string, ...any)) {
	if other, isNamed := publicNames[t.String()]; isNamed && other != name {
		add("%s: same as %s", name, other)
		return
	}
	if types.Comparable(t) {
		add("%s: comparable", name)
	}
	if structure, ok := t.Underlying().(*types.Struct); ok {
		add("%s: struct", name)
		for i := range structure.NumFields() {
			if field := structure.Field(i); field.Exported() {
				add("%s.%s: %s", name, field.Name(), strings.TrimSpace(withoutParameterNames(field.Type()).String()+" "+structure.Tag(i)))
			}
		}
	} else {
		add("%s: %s", name, withoutParameterNames(t.Underlying()))
	}
	onValue := types.NewMethodSet(t)
	for method := range types.NewMethodSet(types.NewPointer(t)).Methods() {
		if !method.Obj().Exported() {
			continue
		}
		add("%s.%s: method %s", name, method.Obj().Name(), withoutParameterNames(method.Type()))
		if onValue.Lookup(nil, method.Obj().Name()) != nil {
			add("%s.%s: needs no pointer", name, method.Obj().Name())
		}
	}
}

var qualifiedName = regexp.MustCompile(regexp.QuoteMeta(module) + `/[\w/]+\.\w+`)

// publicTypeNames maps the full name of each type of ours, and of each alias of it, to its first public name.
func publicTypeNames(loaded []*packages.Package) map[string]string {
	names := map[string]string{}
	for _, object := range exported(loaded) {
		if named, ok := types.Unalias(object.Type()).(*types.Named); ok {
			if _, isType := object.(*types.TypeName); isType && names[named.String()] == "" {
				names[named.String()] = object.Pkg().Name() + "." + object.Name()
			}
		}
	}
	packages.Visit(loaded, nil, func(p *packages.Package) {
		for _, imported := range append(p.Types.Imports(), p.Types) {
			for _, name := range imported.Scope().Names() {
				if alias, ok := imported.Scope().Lookup(name).Type().(*types.Alias); ok && names[types.Unalias(alias).String()] != "" {
					names[alias.String()] = names[types.Unalias(alias).String()]
				}
			}
		}
	})
	return names
}

func publicName(publicNames map[string]string, fullName string) string {
	if name, ok := publicNames[fullName]; ok {
		return name
	}
	return strings.TrimPrefix(fullName, module+"/")
}

// withoutParameterNames returns a function's type without the names of its parameters, which no caller depends on.
func withoutParameterNames(t types.Type) types.Type {
	signature, ok := t.(*types.Signature)
	if !ok {
		return t
	}
	unnamed := func(tuple *types.Tuple) *types.Tuple {
		var list []*types.Var
		for v := range tuple.Variables() {
			list = append(list, types.NewParam(0, nil, "", withoutParameterNames(v.Type())))
		}
		return types.NewTuple(list...)
	}
	return types.NewSignatureType(nil, nil, nil, unnamed(signature.Params()), unnamed(signature.Results()), signature.Variadic())
}
