package propose

import (
	"cmp"
	"encoding/xml"
	"path"
	"strings"

	"github.com/outboxtest/outboxtest/targets"
)

// pom is what matters of a pom.xml.
type pom struct {
	ArtifactID string `xml:"artifactId"`
	Version    string `xml:"version"`
	Packaging  string `xml:"packaging"`
	Parent     struct {
		Version string `xml:"version"`
	} `xml:"parent"`
	Build struct {
		FinalName string `xml:"finalName"`
	} `xml:"build"`
}

var (
	javaMain      = lazily(`\bstatic\s+void\s+main\s*\(|(?m:^fun\s+main\s*\()`)
	gradleVersion = lazily(`(?m)^\s*version\s*=?\s*['"]([\w.-]+)['"]`)
	gradleName    = lazily(`rootProject\.name\s*=\s*['"]([\w.-]+)['"]`)
)

// javaPrograms are the modules of Maven and Gradle that have a main class.
func javaPrograms(t *tree) []*program {
	var list []*program
	for _, s := range t.called("pom.xml", "build.gradle", "build.gradle.kts") {
		dir, base := path.Dir(s.path), path.Base(s.path)
		p := &program{lang: java, entry: dir, dir: workDir(dir)}
		for _, f := range t.of(java, properties) {
			if projectOf(t, f.path, base) == dir {
				p.files = append(p.files, f)
			}
		}
		main, has := firstIn(only(p.files, java), javaMain())
		if !has {
			continue
		}
		p.where, p.how = main.where(), "a main class"
		jar, command := gradleJar(t, s)
		if base == "pom.xml" {
			jar, command = mavenJar(t, s)
		}
		if !simpleWord().MatchString(jar) {
			continue
		}
		p.start = []string{"java", "-jar", jar}
		p.build = []targets.Command{{Run: command, Dir: p.dir}}
		if !containsAny(s.raw, "spring-boot", "shade", "assembly", "shadow") {
			p.notes = append(p.notes, "nothing in "+s.path+" says that the jar holds what the program depends on: see that java -jar can start it")
		}
		list = append(list, p)
	}
	return list
}

func mavenJar(t *tree, s *source) (jar string, command []string) {
	var p pom
	decoder := xml.NewDecoder(strings.NewReader(s.raw))
	decoder.Strict = false
	if decoder.Decode(&p) != nil || p.Packaging == "pom" {
		return "", nil
	}
	name := p.Build.FinalName
	if name == "" || strings.Contains(name, "$") {
		name = p.ArtifactID + "-" + cmp.Or(p.Version, p.Parent.Version)
	}
	command = []string{"mvn", "-q", "-DskipTests", "package"}
	if t.exists(path.Join(path.Dir(s.path), "mvnw")) {
		command[0] = "./mvnw"
	}
	return "target/" + strings.TrimSpace(name) + ".jar", command
}

func gradleJar(t *tree, s *source) (jar string, command []string) {
	dir := path.Dir(s.path)
	name := path.Base(dir)
	for _, settings := range []string{"settings.gradle", "settings.gradle.kts"} {
		if f := t.file(path.Join(dir, settings)); f != nil {
			name = cmp.Or(submatch(gradleName(), f.raw), name)
		}
	}
	if name == "." || name == "/" {
		return "", nil
	}
	if m := gradleVersion().FindStringSubmatch(s.raw); m != nil {
		name += "-" + m[1]
	}
	task := "build"
	if strings.Contains(s.raw, "org.springframework.boot") {
		task = "bootJar"
	}
	command = []string{"gradle", "-q", task}
	if t.exists(path.Join(dir, "gradlew")) {
		command[0] = "./gradlew"
	}
	return "build/libs/" + name + ".jar", command
}

// dependencyOf is where the project of a program in Java names one of these libraries.
func dependencyOf(t *tree, prog *program, libraries ...string) (Place, bool) {
	for _, s := range t.of(project) {
		for _, library := range libraries {
			if prog.lang == java && inside(prog.dir, s.path) && strings.Contains(s.raw, library) {
				return s.placeOf(library), true
			}
		}
	}
	return Place{}, false
}
