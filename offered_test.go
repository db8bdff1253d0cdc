package outboxtest_test

import (
	"go/types"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"golang.org/x/tools/go/packages"
)

// offered are the packages that docs/compatibility.md promises to programs outside.
func offered(t *testing.T) (list []string) {
	t.Helper()
	page, err := os.ReadFile("docs/compatibility.md")
	if err != nil {
		t.Fatal(err)
	}
	_, rest, _ := strings.Cut(string(page), "## Go packages\n")
	table, _, _ := strings.Cut(rest, "\n## ")
	for _, row := range regexp.MustCompile("(?m)^\\| `([a-z/]+)` ").FindAllStringSubmatch(table, -1) {
		list = append(list, module+"/"+row[1])
	}
	return list
}

// A package is offered by the page if and only if Go lets a program outside import it. What only
// makes the repository, such as examples and tools, is a command or has tests alone.
func TestThePageOffersWhatCanBeImported(t *testing.T) {
	dependOnAllFolders(t)
	loaded, err := packages.Load(&packages.Config{Mode: packages.NeedName | packages.NeedFiles}, "./...")
	if err != nil {
		t.Fatal(err)
	}
	var open []string
	for _, p := range loaded {
		// What is embedded lies beside its package, so that docs cannot be internal; it says so.
		if p.PkgPath == module+"/docs" {
			continue
		}
		if p.Name != "main" && len(p.GoFiles) > 0 && !strings.Contains(p.PkgPath+"/", "/internal/") {
			open = append(open, p.PkgPath)
		}
	}
	promised := offered(t)
	slices.Sort(open)
	slices.Sort(promised)
	if !slices.Equal(open, promised) {
		t.Errorf("can be imported: %q\ndocs/compatibility.md offers: %q", open, promised)
	}
}

// What an offered package names in a signature or a field can be named by its users, too: it is
// exported by an offered package.
func TestWhatIsOfferedCanBeNamed(t *testing.T) {
	dependOnAllFolders(t)
	loaded, err := packages.Load(&packages.Config{Mode: packages.NeedName | packages.NeedTypes | packages.NeedExportFile}, offered(t)...)
	if err != nil {
		t.Fatal(err)
	}
	nameable := map[*types.TypeName]bool{}
	for _, object := range exported(t, loaded) {
		if named, ok := types.Unalias(object.Type()).(*types.Named); ok {
			nameable[named.Obj()] = true
		}
	}
	for _, object := range exported(t, loaded) {
		for _, named := range namedBy(object) {
			if strings.HasPrefix(named.Pkg().Path(), module) && !nameable[named] {
				t.Errorf("%s.%s names %s.%s, which no offered package exports", object.Pkg().Path(), object.Name(), named.Pkg().Path(), named.Name())
			}
		}
	}
}

func exported(t *testing.T, loaded []*packages.Package) (list []types.Object) {
	t.Helper()
	for _, p := range loaded {
		if len(p.Errors) > 0 || p.Types == nil {
			t.Fatalf("load %s: %v", p.ID, p.Errors)
		}
		for _, name := range p.Types.Scope().Names() {
			if object := p.Types.Scope().Lookup(name); object.Exported() {
				list = append(list, object)
			}
		}
	}
	return list
}

// namedBy are the types that a user meets at an object: in its signature, and, where it is a type,
// in its exported fields and methods.
func namedBy(object types.Object) (list []*types.TypeName) {
	var meet func(t types.Type)
	meet = func(t types.Type) {
		switch t := types.Unalias(t).(type) {
		case *types.Named:
			if t.Obj().Pkg() != nil {
				list = append(list, t.Obj())
			}
			for i := range t.TypeArgs().Len() {
				meet(t.TypeArgs().At(i))
			}
		case *types.Signature:
			for _, tuple := range []*types.Tuple{t.Params(), t.Results()} {
				for i := range tuple.Len() {
					meet(tuple.At(i).Type())
				}
			}
		case *types.Struct:
			for i := range t.NumFields() {
				if t.Field(i).Exported() {
					meet(t.Field(i).Type())
				}
			}
		case *types.Interface:
			for i := range t.NumMethods() {
				meet(t.Method(i).Type())
			}
		case *types.Map:
			meet(t.Key())
			meet(t.Elem())
		case interface{ Elem() types.Type }:
			meet(t.Elem())
		}
	}
	meet(object.Type())
	if named, ok := types.Unalias(object.Type()).(*types.Named); ok {
		meet(named.Underlying())
		for i := range named.NumMethods() {
			if m := named.Method(i); m.Exported() {
				meet(m.Type())
			}
		}
	}
	return list
}
