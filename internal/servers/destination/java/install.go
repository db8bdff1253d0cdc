package java

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/internal/host/usercache"
	"github.com/outboxtest/outboxtest/internal/servers/server"
)

// installTimeout is the total time allowed for downloading a server and creating its class archive. Both steps
// happen once for each user.
const installTimeout = 10 * time.Minute

// Server describes a server that runs on Java, such as a broker.
type Server struct {
	// Name is the product's name, as shown in errors and logs.
	Name string
	// Jars lists the jars to download, together with their dependencies. The first jar contains the server itself.
	Jars []Jar
	// HomeEnvVar is the name of an optional environment variable, such as KAFKA_HOME. If the variable points to
	// an unpacked server, the jars in its libs folder are used and nothing is downloaded.
	HomeEnvVar string
	// AlternativeSetupAdvice is the end of the error message for a machine without Java or Maven. It tells the user
	// another way to get the server.
	AlternativeSetupAdvice string
	// RecordLoadedClasses starts the server with an extra Java flag that records the loaded classes. It then sends the
	// server some requests and stops it with [StopGracefully].
	RecordLoadedClasses func(ctx context.Context, in Installation, o server.Options, flag string) error
}

// Installation holds the paths that are needed to start a [Server].
type Installation struct {
	// Version is the server's version.
	Version string

	javaPath, jarDir string
	classArchivePath string // empty if the archive could not be created
}

// Install finds Java and the server's jars. The first call downloads the jars into the user's cache folder. The
// error is a [*server.MissingError] if Java, Maven or the jars are not available.
func (s Server) Install(ctx context.Context, o server.Options) (in Installation, err error) {
	ctx, cancel := context.WithTimeout(ctx, installTimeout)
	defer cancel()
	missing := func(way string, err error) error {
		return &server.MissingError{
			Server: s.Name, Attempts: []server.FailedStart{{StartMethod: way, Err: err}},
			Fix: fmt.Sprintf("install a JDK %d or newer and Maven (apt-get install openjdk-17-jdk-headless maven, brew install openjdk maven), %s", minJavaVersion, s.AlternativeSetupAdvice),
		}
	}
	if in.javaPath, err = Find(ctx); err != nil {
		return in, missing(fmt.Sprintf("Java %d or newer", minJavaVersion), err)
	}
	cache, unlock, err := lockCacheFolder(ctx, strings.ToLower(s.Name)+"-"+s.Jars[0].Version)
	if err != nil {
		return in, err
	}
	defer unlock()
	way := s.Name + "'s archives by mvn"
	if home := os.Getenv(s.HomeEnvVar); home != "" {
		way, in.jarDir = "the libs folder of "+s.HomeEnvVar, filepath.Join(home, "libs")
	} else {
		in.jarDir, err = fetchJars(ctx, cache, o, s.Jars...)
	}
	if err == nil {
		in.Version, err = jarVersion(in.jarDir, s.Jars[0].Artifact)
	}
	if err != nil {
		return in, missing(way, err)
	}
	if in.classArchivePath, err = ensureClassArchive(in.javaPath, in.jarDir, cache, func(flag string) error { return s.RecordLoadedClasses(ctx, in, o, flag) }); err != nil {
		o.Log.Warn(s.Name+" will start slowly", "err", err)
	}
	return in, nil
}

// Command returns the command line that runs a main class. The given flags are added to the Java flags that the
// harness always sets. The harness's flags favor a fast start, because the server runs for only a few minutes. A
// short-lived server spends most of its CPU time on loading, verifying and compiling classes.
func (in Installation) Command(flags []string, mainClass string, args ...string) []string {
	argv := []string{in.javaPath, "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx256m", "-XX:+ExitOnOutOfMemoryError", "-XX:-UsePerfData"}
	if in.classArchivePath != "" {
		// Java ignores a class archive that was made for another Java or for other jars.
		argv = append(argv, "-Xshare:auto", "-XX:SharedArchiveFile="+in.classArchivePath, "-Xlog:cds=off", "-Xlog:cds+dynamic=off")
	}
	return slices.Concat(argv, flags, []string{"-cp", filepath.Join(in.jarDir, "*"), mainClass}, args)
}

// lockCacheFolder locks the named folder in the user's cache and returns its path. Other runs wait until the caller
// unlocks the folder.
func lockCacheFolder(ctx context.Context, name string) (folder string, unlock func(), err error) {
	if folder, err = usercache.Path(name); err != nil {
		return "", nil, err
	}
	if err := os.MkdirAll(folder, 0o700); err != nil {
		return "", nil, fmt.Errorf("make the cache folder: %w", err)
	}
	if unlock, err = server.LockFile(ctx, filepath.Join(folder, "lock")); err != nil {
		return "", nil, fmt.Errorf("wait for another run that prepares %s: %w", name, err)
	}
	return folder, unlock, nil
}

// jarVersion reads an artifact's version from the name of its jar in libs.
func jarVersion(libs, artifact string) (string, error) {
	found, err := filepath.Glob(filepath.Join(libs, artifact+"-[0-9]*.jar"))
	if err != nil || len(found) == 0 {
		return "", errors.Join(fmt.Errorf("there is no %s-*.jar in %s", artifact, libs), err)
	}
	return strings.TrimSuffix(strings.TrimPrefix(filepath.Base(found[0]), artifact+"-"), ".jar"), nil
}
