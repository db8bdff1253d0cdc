package jvm

import (
	"archive/zip"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/host/proc"
)

const bootManifest = "Manifest-Version: 1.0\r\nMain-Class: org.springframework.boot.loader.launch.Jar\r\n Launcher\r\n" +
	"Start-Class: shop.Main\r\nImplementation-Version: 7\r\n\r\nName: shop/\r\nImplementation-Title: Shop\r\n\r\n"

// jarOf takes names and contents in turns.
func jarOf(t testing.TB, files ...string) string {
	t.Helper()
	var text strings.Builder
	jar := zip.NewWriter(&text)
	for file := range slices.Chunk(files, 2) {
		w, err := jar.Create(file[0])
		check(t, err)
		_, err = io.WriteString(w, file[1])
		check(t, err)
	}
	check(t, jar.Close())
	return text.String()
}

func bootJarWith(t testing.TB, files ...string) string {
	t.Helper()
	return jarOf(t, append([]string{
		manifestPath, bootManifest, "META-INF/", "", "META-INF/root", "", loaderFolder + "launch/JarLauncher.class", "",
		providersPath, "org.springframework.boot.loader.Provider\n",
		classesFolder, "", classesFolder + "META-INF/", "", classesFolder + "shop/", "", classesFolder + "who", "own", libraryFolder, "",
		libraryFolder + "z.jar", jarOf(t, manifestPath, "Class-Path: a.jar\n", "who", "z"),
		libraryFolder + strings.Repeat("ü %", 20) + ".jar", jarOf(t, "who", "odd"),
		libraryFolder + "a.jar", jarOf(t, "who", "a"),
	}, files...)...)
}

func parseJar(jar string) (*bootJar, error) {
	r, err := zip.NewReader(strings.NewReader(jar), int64(len(jar)))
	if err != nil {
		return nil, err
	}
	return readBootJar(r)
}

func TestAnUnusualJarIsNotExtracted(t *testing.T) {
	launchedBy := func(name string) string {
		return jarOf(t, manifestPath, strings.Replace(bootManifest, "launch.Jar", name, 1))
	}
	for i, c := range []struct{ jar, want string }{
		{bootJarWith(t), "<nil>"},
		{launchedBy("Jar"), "<nil>"}, // before Spring Boot 3.2
		{launchedBy("launch.War"), "WarLauncher"},
		{launchedBy("launch.Properties"), "PropertiesLauncher"},
		{jarOf(t, manifestPath, "Main-Class: shop.Main\n"), errNoBootJar.Error()},
		{jarOf(t, manifestPath, "class-path: more.jar\n"+bootManifest), "Class-Path"},
		{jarOf(t, manifestPath, bootManifest, libraryFolder+"a.jar", "", classesFolder, ""), "after a library"},
		{bootJarWith(t, "META-INF/SHOP.SF", "Signature-Version: 1.0"), "signature"},
		{bootJarWith(t, "META-INF/BOOT.SF", ""), "<nil>"},
		{bootJarWith(t, "shop/Agent.class", ""), "class outside"},
		{bootJarWith(t, "who", ""), "twice"},
		{bootJarWith(t, libraryFolder+"../../../a.jar", ""), "no plain path"},
		{bootJarWith(t, classesFolder+"Home.class", "getName"), "<nil>"},
		{bootJarWith(t, classesFolder+"Home.class", "getCodeSource"), "place of its jar"},
	} {
		if _, err := parseJar(c.jar); !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("jar %d: got %v, want %s", i, err, c.want)
		}
	}
}

func TestTheSizeOfAJarIsLimited(t *testing.T) {
	for size, fits := range map[uint64]bool{maxExtractedBytes / 2: true, maxExtractedBytes/2 + 1: false, 1 << 63: false} {
		a, b := zip.FileHeader{Name: "a", UncompressedSize64: size}, zip.FileHeader{Name: "b", UncompressedSize64: size}
		if err := checkEntries([]*zip.File{{FileHeader: a}, {FileHeader: b}}); (err == nil) != fits {
			t.Errorf("twice %d bytes: %v", size, err)
		}
	}
}

const mainSource = `package shop;
public class Main {
	public static void main(String[] args) throws Exception {
		java.nio.file.spi.FileSystemProvider.installedProviders();
		for (var url : java.util.Collections.list(ClassLoader.getSystemResources("who"))) {
			System.out.print(new String(url.openStream().readAllBytes()) + " ");
		}
		var own = Main.class.getPackage();
		System.out.print(own.getImplementationTitle() + own.getImplementationVersion() + " " + args[0] + " ");
		System.out.print(Main.class.getResource("/META-INF/root") != null && Main.class.getResource("/shop/") != null);
	}
}`

func TestARealJVMRunsTheExtractedJarFromItsArchive(t *testing.T) {
	if testing.Short() {
		t.Skip("it needs Java")
	}
	s := proc.Spec{Dir: t.TempDir(), Argv: []string{"java", "-Xlog:class+load:file=loaded", "-jar", "shop.jar", "argument"}}
	output := func(argv ...string) string {
		command := exec.CommandContext(t.Context(), argv[0], argv[1:]...)
		command.Dir, command.Stderr = s.Dir, t.Output()
		text, err := command.Output()
		check(t, err)
		return string(text)
	}
	read := func(name string) string {
		text, err := os.ReadFile(filepath.Join(s.Dir, name))
		check(t, err)
		return string(text)
	}
	writeFile(t, s.Dir, "Main.java", mainSource)
	output("javac", "-J"+quickCompilerFlag, "Main.java")
	writeFile(t, s.Dir, "shop.jar", bootJarWith(t, classesFolder+"shop/Main.class", read("Main.class")))
	for _, wantsArchive := range []bool{false, true} {
		run := newRun(t, s)
		argv, list := run.Find(s).QuickenAndList(s.Argv)
		if got := output(argv...); got != "own z odd a Shop7 argument true" {
			t.Errorf("%q prints %q", argv, got)
		}
		if got := strings.Contains(read("loaded"), "shop.Main source: shared objects file"); got != wantsArchive {
			t.Errorf("%q takes its main class from an archive: %t", argv, got)
		}
		list.Close()
		load(t, run, s, minArchivedEntries) // the program alone is too small
	}
}

func FuzzBootJar(f *testing.F) {
	f.Add(bootJarWith(f))
	f.Fuzz(func(t *testing.T, text string) {
		jar, err := parseJar(text)
		if err != nil {
			return
		}
		for i := range jar.libraries {
			if !filepath.IsLocal(jar.libraryPath(i)) {
				t.Errorf("a library goes to %q", jar.libraryPath(i))
			}
		}
		_ = jar.writeOwnJar(io.Discard)
	})
}

func FuzzManifest(f *testing.F) {
	f.Add(bootManifest)
	f.Fuzz(func(t *testing.T, text string) {
		want := strings.Repeat("a b", 60)
		if got := parseManifest(parseManifest(text).with("Main-Class", want).String()).get("Main-Class"); got != want {
			t.Errorf("got %q", got)
		}
	})
}
