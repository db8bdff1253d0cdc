package rabbitbroker

import (
	"errors"
	"fmt"
	"io/fs"
	"os/exec"
	"path/filepath"
	"slices"

	"github.com/outboxtest/outboxtest/internal/servers/server"
)

const (
	serverProgram     = "rabbitmq-server"
	portMapperProgram = "epmd"
)

// debianStartScript is the real start script in Debian's package. The script on the PATH is a wrapper that
// switches to another user, who cannot read the harness's data folder.
const debianStartScript = "/usr/lib/rabbitmq/bin/" + serverProgram

// commonInstallDirs lists folders that may not be on the PATH: those of Homebrew, of the generic archive, and of
// Erlang.
func commonInstallDirs() []string {
	return []string{
		"/opt/homebrew/sbin", "/opt/homebrew/opt/rabbitmq/sbin", "/opt/homebrew/bin",
		"/usr/local/sbin", "/usr/local/opt/rabbitmq/sbin", "/usr/local/bin",
		"/opt/rabbitmq/sbin", "/usr/lib/rabbitmq/bin",
		"/usr/lib/erlang/bin", "/usr/lib64/erlang/bin", "/usr/local/lib/erlang/bin", "/opt/erlang/lib/erlang/bin",
	}
}

// programs holds the paths of the executables that a local server needs.
type programs struct {
	startScriptPath string // the start script
	portMapperPath  string // epmd, through which Erlang nodes find each other
}

// findPrograms searches the PATH and the given folders. The error is a [server.MissingError].
func findPrograms(look func(string) (string, error), places []string) (p programs, err error) {
	var tried []server.FailedStart
	find := func(name string, ways ...string) string {
		for _, way := range append(ways, name) {
			if found, err := look(way); err == nil {
				return found
			}
		}
		for _, place := range places {
			if found, err := look(filepath.Join(place, name)); err == nil {
				return found
			}
		}
		tried = append(tried, server.FailedStart{
			StartMethod: "local " + name, Err: fmt.Errorf("it is neither on the PATH nor in one of %q: %w", places, fs.ErrNotExist),
		})
		return ""
	}
	p = programs{startScriptPath: find(serverProgram, debianStartScript), portMapperPath: find(portMapperProgram)}
	if slices.Contains([]string{p.startScriptPath, p.portMapperPath}, "") {
		return p, &server.MissingError{
			Server: "RabbitMQ", Attempts: tried,
			Fix: "install it (apt-get install rabbitmq-server, brew install rabbitmq), or give the URL of a server: amqp://user:password@host:port",
		}
	}
	return p, nil
}

// lookPath is exec.LookPath, but refuses a program that it finds relative to the working directory.
func lookPath(name string) (string, error) {
	found, err := exec.LookPath(name)
	if err == nil && !filepath.IsAbs(found) {
		return "", errors.New("it is in a relative folder of the PATH")
	}
	return found, err
}
