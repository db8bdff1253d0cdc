package repository

import (
	"go/types"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"golang.org/x/tools/go/packages"
)

// publicPackages returns the packages that docs/reference/compatibility.md lists as public.
func publicPackages(t *testing.T) (list []string) {
	t.Helper()
	page, err := os.ReadFile("docs/reference/compatibility.md")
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

// docs/reference/compatibility.md lists exactly the packages that other modules can import. Examples and tools must be
// commands, or contain only tests.
func TestTheDocsListEveryImportablePackage(t *testing.T) {
	dependOnAllFolders(t)
	loaded, err := packages.Load(&packages.Config{Mode: packages.NeedName | packages.NeedFiles}, "./...")
	if err != nil {
		t.Fatal(err)
	}
	var open []string
	for _, p := range loaded {
		// Embedded files must be inside their package's folder, so docs cannot be internal. Its package comment
		// says so.
		if p.PkgPath == module+"/docs" {
			continue
		}
		if p.Name != "main" && len(p.GoFiles) > 0 && !strings.Contains(p.PkgPath+"/", "/internal/") {
			open = append(open, p.PkgPath)
		}
	}
	listed := publicPackages(t)
	slices.Sort(open)
	slices.Sort(listed)
	if !slices.Equal(open, listed) {
		t.Errorf("can be imported: %q\ndocs/compatibility.md lists: %q", open, listed)
	}
}

// Every type in a public signature or field is exported by a public package, so that users can name it.
func TestThePublicAPIUsesOnlyExportedTypes(t *testing.T) {
	loaded := loadPublicPackages(t)
	nameable := map[*types.TypeName]bool{}
	for _, object := range exported(loaded) {
		if named, ok := types.Unalias(object.Type()).(*types.Named); ok {
			nameable[named.Obj()] = true
		}
	}
	for _, object := range exported(loaded) {
		for _, named := range namedBy(object) {
			if strings.HasPrefix(named.Pkg().Path(), module) && !nameable[named] {
				t.Errorf("%s.%s names %s.%s, which no public package exports", object.Pkg().Path(), object.Name(), named.Pkg().Path(), named.Name())
			}
		}
	}
}

// loadPublicPackages returns the public packages with their types, sorted by path.
func loadPublicPackages(t *testing.T) []*packages.Package {
	t.Helper()
	dependOnAllFolders(t)
	loaded, err := packages.Load(&packages.Config{Mode: packages.NeedName | packages.NeedTypes | packages.NeedExportFile}, publicPackages(t)...)
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range loaded {
		if len(p.Errors) > 0 || p.Types == nil {
			t.Fatalf("load %s: %v", p.ID, p.Errors)
		}
	}
	slices.SortFunc(loaded, func(a, b *packages.Package) int { return strings.Compare(a.PkgPath, b.PkgPath) })
	return loaded
}

func exported(loaded []*packages.Package) (list []types.Object) {
	for _, p := range loaded {
		for _, name := range p.Types.Scope().Names() {
			if object := p.Types.Scope().Lookup(name); object.Exported() {
				list = append(list, object)
			}
		}
	}
	return list
}

// namedBy returns the named types in an object's signature. For a type, it includes those in its exported fields
// and methods.
func namedBy(object types.Object) (list []*types.TypeName) {
	var meet func(t types.Type)
	meet = func(t types.Type) {
		switch t := types.Unalias(t).(type) {
		case *types.Named:
			if t.Obj().Pkg() != nil {
				list = append(list, t.Obj())
			}
			for argument := range t.TypeArgs().Types() {
				meet(argument)
			}
		case *types.Signature:
			for _, tuple := range []*types.Tuple{t.Params(), t.Results()} {
				for v := range tuple.Variables() {
					meet(v.Type())
				}
			}
		case *types.Struct:
			for field := range t.Fields() {
				if field.Exported() {
					meet(field.Type())
				}
			}
		case *types.Interface:
			for method := range t.Methods() {
				meet(method.Type())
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
		for m := range named.Methods() {
			if m.Exported() {
				meet(m.Type())
			}
		}
	}
	return list
}
