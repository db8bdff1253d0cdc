package java

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"

	"github.com/outboxtest/outboxtest/internal/servers/server"
)

// minJavaVersion is the oldest Java that the servers run on.
const minJavaVersion = 17

var versionPattern = regexp.MustCompile(`version "(\d+)`)

// Find returns the java program in JAVA_HOME, or else on the PATH. It returns an error if that Java is too old.
func Find(ctx context.Context) (program string, err error) {
	name := "java"
	if home := os.Getenv("JAVA_HOME"); home != "" {
		name = filepath.Join(home, "bin", "java")
	}
	if program, err = exec.LookPath(name); err != nil {
		return "", err
	}
	output, err := exec.CommandContext(ctx, program, "-XX:TieredStopAtLevel=1", "-version").CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("%s -version: %w: %s", program, err, server.LastLines(string(output)))
	}
	match := versionPattern.FindStringSubmatch(string(output))
	if match == nil {
		return "", fmt.Errorf("%s -version says %.80q", program, output)
	}
	if major, _ := strconv.Atoi(match[1]); major < minJavaVersion {
		return "", fmt.Errorf("%s is Java %d", program, major)
	}
	return program, nil
}
