package java

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"

	"github.com/outboxtest/outboxtest/internal/host/proc"
	"github.com/outboxtest/outboxtest/internal/servers/server"
)

// Jar identifies a Maven artifact.
type Jar struct{ Group, Artifact, Version string }

// fetchJars returns the folder in the cache that holds the jars and their dependencies. If that folder does not
// exist, fetchJars runs mvn to download the jars from the repositories in the user's Maven settings.
func fetchJars(ctx context.Context, cache string, o server.Options, list ...Jar) (libs string, err error) {
	libs = filepath.Join(cache, "libs")
	if _, err := os.Stat(libs); err == nil {
		return libs, nil
	}
	mvn, err := exec.LookPath("mvn")
	if err != nil {
		return "", err
	}
	pom, partial := filepath.Join(cache, "pom.xml"), filepath.Join(cache, "partial")
	if err := errors.Join(os.RemoveAll(partial), os.WriteFile(pom, []byte(pomFileText(list)), 0o600)); err != nil {
		return "", fmt.Errorf("prepare the cache folder: %w", err)
	}
	o.Log.Info("fetching archives by mvn, once for all runs", "first", list[0].Artifact, "version", list[0].Version, "to", libs)
	argv := []string{mvn, "--batch-mode", "--quiet", "--file", pom, "dependency:copy-dependencies", "-DincludeScope=runtime", "-DoutputDirectory=" + partial}
	if account, err := user.LookupId(strconv.Itoa(os.Getuid())); err == nil {
		argv = append(argv, repositoryFlags(account.HomeDir, cache)...)
	}
	if err := server.RunToCompletion(ctx, proc.Spec{Name: "mvn", Guard: o.Guard, Dir: cache, Argv: argv}, 0); err != nil {
		return "", err
	}
	if err := os.Rename(partial, libs); err != nil {
		return "", fmt.Errorf("keep the archives: %w", err)
	}
	return libs, nil
}

// repositoryFlags moves Maven's local repository into the cache if Maven cannot create its folder .m2. Java ignores HOME
// and takes the account's home folder, which a service account such as nobody does not have or may not write.
func repositoryFlags(accountHome, cache string) []string {
	const mayWrite = 2 // W_OK
	if _, err := os.Stat(filepath.Join(accountHome, ".m2")); err == nil || syscall.Access(accountHome, mayWrite) == nil {
		return nil
	}
	return []string{"-Dmaven.repo.local=" + filepath.Join(cache, "repository")}
}

// pomFileText returns a pom.xml that depends on the jars.
func pomFileText(list []Jar) string {
	var b strings.Builder
	b.WriteString(`<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>outboxtest</groupId><artifactId>archives</artifactId><version>1</version><packaging>pom</packaging>
  <dependencies>
`)
	for _, a := range list {
		fmt.Fprintf(&b, "    <dependency><groupId>%s</groupId><artifactId>%s</artifactId><version>%s</version></dependency>\n", a.Group, a.Artifact, a.Version)
	}
	b.WriteString("  </dependencies>\n</project>\n")
	return b.String()
}
