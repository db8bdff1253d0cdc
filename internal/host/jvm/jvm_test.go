package jvm

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/host/proc"
)

// fakeJava copies the class list as its archive, and accepts only an archive that has a class. It fails if the file
// "refused" holds one of its arguments.
const fakeJava = `#!/bin/sh
for arg; do
	grep -qsxF -e "$arg" refused && exit 1
	case $arg in
	-XX:SharedArchiveFile=*) archive=${arg#*=} ;;
	-XX:SharedClassListFile=*) cp "${arg#*=}" "$archive" ;;
	-Xshare:on) grep -q Class "$archive" || exit 1 ;;
	esac
done
`

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func writeFile(t *testing.T, dir, name, text string) {
	t.Helper()
	check(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o700))
}

func newService(t *testing.T) proc.Spec {
	t.Helper()
	dir := t.TempDir()
	writeFile(t, dir, "java", fakeJava)
	writeFile(t, dir, "shop.jar", bootJarWith(t))
	return proc.Spec{Name: "app", Dir: dir, Argv: []string{"./java", "-jar", "shop.jar"}}
}

// newRun returns another view of the service's cache.
func newRun(t *testing.T, s proc.Spec) *Cache {
	c := NewCache(t.TempDir(), nil)
	c.dir = filepath.Join(s.Dir, "cache")
	t.Cleanup(c.Close)
	return c
}

// load plays a start that loads so many classes, and waits for the archive that this may cause.
func load(t *testing.T, c *Cache, s proc.Spec, count int) {
	t.Helper()
	var text strings.Builder
	for i := range count {
		fmt.Fprintf(&text, "shop/Class%d\n", i)
	}
	_, list := c.Find(s).QuickenAndList(s.Argv)
	writeFile(t, "", list.path, text.String())
	list.Collect()
	list.Close()
	c.AwaitArchives(t.Context())
}

// archivedCount returns the number of classes in the archive of the next start, or -1.
func archivedCount(c *Cache, s proc.Spec) int {
	for _, arg := range c.Find(s).Quicken(s.Argv) {
		if path, ok := strings.CutPrefix(arg, "-XX:SharedArchiveFile="); ok {
			text, _ := os.ReadFile(path)
			return strings.Count(string(text), "\n")
		}
	}
	return -1
}

func TestACommandKeepsItsOwnChoices(t *testing.T) {
	for _, c := range []struct {
		command, variable                  string
		getsFlag, getsArchive, isExtracted bool
	}{
		{"./java -jar shop.jar", "", true, true, true},
		{"./java --add-opens a/b=c -jar -Xmx1g shop.jar -jar other", "", true, true, true},
		{"./java -cp other:* shop.Main", "", true, true, false},
		{"./java -cp shop.jar shop.Main -jar shop.jar", "", true, true, false},
		{"./java -cp .:shop.jar shop.Main", "", true, false, false},
		{"./java -cp", "", true, false, false},
		{"./java -jar missing.jar", "", true, false, false},
		{"./java @options -jar shop.jar", "", true, false, false},
		{"./java -Djarmode=tools -jar shop.jar", "", true, false, false},
		{"./java -XX:TieredStopAtLevel=4 -jar shop.jar", "", false, true, true},
		{"./java -jar shop.jar", "JAVA_TOOL_OPTIONS=-Xint", false, true, true},
		{"./java -jar shop.jar", "JDK_JAVA_OPTIONS=-XX:AOTCache=shop.aot", true, false, false},
		{"./java -Xshare:off -jar shop.jar", "", true, false, false},
		{"sh java shop.jar", "", false, false, false},
	} {
		s := newService(t)
		s.Argv, s.Env = strings.Fields(c.command), []string{c.variable}
		argv, list := newRun(t, s).Find(s).QuickenAndList(s.Argv)
		isExtracted := strings.Contains(strings.Join(argv, " "), ownJarName)
		if slices.Contains(argv, quickCompilerFlag) != c.getsFlag || (list != nil) != c.getsArchive || isExtracted != c.isExtracted {
			t.Errorf("%s %s becomes %q", c.variable, c.command, argv)
		}
	}
}

func TestNoAgentRunsOutsideATrial(t *testing.T) {
	t.Setenv("JAVA_TOOL_OPTIONS", "-javaagent:spy.jar -XX:+UseZGC")
	s := proc.Spec{Argv: strings.Fields("java -javaagent:spy.jar -jar shop.jar"), Env: os.Environ()}
	bare := parseCommandLine(s).bareJava("java", s)
	if strings.Contains(fmt.Sprint(bare.Argv, bare.Env), "spy.jar") || !slices.Contains(bare.Argv, "-XX:+UseZGC") {
		t.Errorf("got %q", bare.Argv)
	}
}

func TestAnArchiveIsWrittenWhenItPays(t *testing.T) {
	const n = minArchivedEntries
	s := newService(t)
	run := newRun(t, s)
	for i, start := range []struct{ loaded, want int }{{n - 1, -1}, {n, n}, {n, n}, {n, n}, {3 * n, n}, {3 * n, 3 * n}} {
		if load(t, run, s, start.loaded); archivedCount(run, s) != start.want {
			t.Errorf("after start %d the archive has %d classes, want %d", i, archivedCount(run, s), start.want)
		}
	}
	next := newRun(t, s)
	if load(t, next, s, 3*n+1); archivedCount(next, s) != 3*n {
		t.Errorf("the next run has an archive of %d classes", archivedCount(next, s))
	}
}

func TestWhatJavaRefusesIsNotUsed(t *testing.T) {
	for _, c := range []struct {
		refused                 string
		isExtracted, isArchived bool
	}{{"nothing", true, true}, {"--dry-run", false, true}, {"-Xshare:dump", true, false}, {"-Xshare:on", true, false}} {
		s := newService(t)
		writeFile(t, s.Dir, "refused", c.refused)
		run := newRun(t, s)
		load(t, run, s, minArchivedEntries)
		argv, list := run.Find(s).QuickenAndList(s.Argv)
		if slices.Contains(argv, "shop.jar") == c.isExtracted || (archivedCount(run, s) > 0) != c.isArchived || (list != nil) != c.isArchived {
			t.Errorf("%+v: the next start is %q", c, argv)
		}
	}
}

func TestADamagedCacheIsNotUsed(t *testing.T) {
	s := newService(t)
	run := newRun(t, s)
	load(t, run, s, minArchivedEntries)
	dir := run.Find(s).program.dir
	writeFile(t, dir, archiveName, "shop/Cl")
	library := filepath.Join(dir, "jars/0/z.jar")
	check(t, os.Remove(library))
	if count := archivedCount(newRun(t, s), s); count != -1 || fileSize(library) <= 0 {
		t.Errorf("the archive has %d classes, and the library %d bytes", count, fileSize(library))
	}
}

func TestRunsShareAFolderOnlyForTheSameContent(t *testing.T) {
	s := newService(t)
	writeFile(t, s.Dir, "same.jar", "#!/bin/sh\n"+bootJarWith(t))
	writeFile(t, s.Dir, "other.jar", bootJarWith(t, classesFolder+"new", ""))
	paths := make(chan string)
	for _, jar := range []string{"shop.jar", "shop.jar", "same.jar", "other.jar"} {
		run, s := newRun(t, s), proc.Spec{Dir: s.Dir, Argv: []string{"./java", "-jar", jar}}
		go func() { paths <- run.Find(s).program.classPath }()
	}
	if got := slices.Compact(slices.Sorted(slices.Values([]string{<-paths, <-paths, <-paths, <-paths}))); len(got) != 2 {
		t.Errorf("got %q", got)
	}
}

func TestTheCacheStaysSmallAndKeepsWhatIsInUse(t *testing.T) {
	s := newService(t)
	running := newRun(t, s).Find(s).program
	for build := range maxCachedFolders + 3 {
		writeFile(t, s.Dir, "shop.jar", bootJarWith(t, classesFolder+"build", fmt.Sprint(build)))
		run := newRun(t, s)
		run.Find(s)
		run.Close()
	}
	if folders, _ := os.ReadDir(running.cache.dir); len(folders) > maxCachedFolders+1 || fileSize(running.classPath) < 0 {
		t.Errorf("the cache has %v, and %s is in use", folders, running.classPath)
	}
}

const classListSample = "# a remark\na/A\na/B id: 7\na/C id: 8 super: 0 source: c.jar\n@lambda-proxy a/B run ()V\n@cp a/B 1 2\na/Cu"

func TestAClassListGivesOnlyWholeLinesThatNeedNoIds(t *testing.T) {
	got, size := parseClassList(classListSample)
	if !slices.Equal(got, []string{"a/A", "a/B", "@lambda-proxy a/B run ()V"}) || classListSample[size:] != "a/Cu" {
		t.Errorf("got %q in %d bytes", got, size)
	}
}

func FuzzClassList(f *testing.F) {
	f.Add(classListSample)
	f.Fuzz(func(t *testing.T, text string) {
		first, _ := parseClassList(text)
		if second, _ := parseClassList(strings.Join(first, "\n") + "\n"); !slices.Equal(first, second) {
			t.Errorf("%q becomes %q", first, second)
		}
	})
}
