package trial

import (
	"fmt"
	"maps"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/manifest"
	"github.com/outboxtest/outboxtest/internal/proc"
	"github.com/outboxtest/outboxtest/internal/roles"
	"github.com/outboxtest/outboxtest/internal/stack/broker"
	"github.com/outboxtest/outboxtest/targets"
)

// addresses are what an instance is told of the servers, each at a host:port.
func (j *Job) addresses(id faults.Instance, database, postgres, at string, stream broker.Stream) manifest.Addresses {
	a := manifest.Addresses{Postgres: j.databaseAddress(database, postgres), Instance: id.String()}
	host, port, _ := net.SplitHostPort(at)
	b := stream.Address(at)
	a.Broker = manifest.BrokerAddress{URL: b.URL, Addr: at, Host: host, Port: port, User: b.User, Password: b.Password}
	a.Topic, a.Stream = stream.Topic(), stream.Name()
	return a
}

// databaseAddress is a database at a host:port.
func (j *Job) databaseAddress(database, addr string) manifest.PostgresAddress {
	host, port, _ := net.SplitHostPort(addr)
	user, password := j.Stack.Postgres.Credentials()
	return manifest.PostgresAddress{
		URL: j.Stack.Postgres.URL(database, addr), Host: host, Port: port, User: user, Password: password, Database: database}
}

// equip gives an instance a port of its own and its folder, and adds them to its
// addresses. The port is nil for a role that the harness plays itself, and for one in a
// container, which gets the folder there; else the caller gives it back.
func (j *Job) equip(id faults.Instance, a *manifest.Addresses, path string, in *box) (*port, folder, error) {
	if own, err := j.ownRole(id.Role); err != nil || own != nil {
		return nil, folder{}, err
	}
	var port *port
	var err error
	if in != nil {
		a.Port, path = in.role.Listens(), in.role.FilesInside()
	} else if port, err = j.Ports.take(); err != nil {
		return nil, folder{}, fmt.Errorf("prepare %s: %w", id, err)
	} else {
		a.Port = port.String()
	}
	files := j.Target.Process(id.Role).Files
	if len(files) == 0 {
		return port, folder{}, nil
	}
	a.Files = path
	f := folder{path: path, texts: map[string]string{}}
	for name, text := range files {
		if f.texts[name], err = manifest.Expand(text, *a); err != nil {
			return port, folder{}, fmt.Errorf("%s.files.%s: %w", id.Role, name, err)
		}
	}
	if in != nil {
		in.files = f
		return nil, folder{}, nil
	}
	return port, f, nil
}

// spec says how to start an instance: the manifest's command, the target's Go
// function in our own binary, or a role of the harness itself.
func (j *Job) spec(id faults.Instance, a manifest.Addresses, logs string) (proc.Spec, error) {
	p := j.Target.Process(id.Role)
	talks := id.Role == targets.RoleApp && len(j.Target.App.Place) == 0
	spec := proc.Spec{
		Name: id.String(), Dir: j.Target.WorkDir(p), Log: filepath.Join(logs, id.String()+".log"),
		Stdin: talks, Stdout: talks, Guard: j.Guard,
		Secrets: secrets(a),
		Env:     append(cleanEnvironment(), manifest.Environment(a)...),
	}
	if p.InContainer() { // of this machine it knows nothing
		spec.Dir, spec.Env = p.Dir, manifest.Environment(a)
	}
	own, err := j.ownRole(id.Role)
	switch {
	case err != nil:
		return spec, err
	case own != nil:
		spec.Argv, spec.Dir = own.Argv, ""
		spec.Env = append(spec.Env, own.Env...)
	case j.Target.Go[id.Role] != nil:
		argv, env := j.Self(roles.Target(j.Target.Name, id.Role))
		spec.Argv, spec.Dir = argv, ""
		spec.Env = append(spec.Env, env...)
	default:
		if spec.Argv, err = expandAll(id.Role+".start", p.Start, a); err != nil {
			return spec, err
		}
	}
	env, err := expandEnv(id.Role+".env", p.Env, a)
	spec.Env = append(spec.Env, env...)
	return spec, err
}

// secrets are the passwords in an instance's addresses, as they are and as they
// stand in a URL.
func secrets(a manifest.Addresses) []string {
	var list []string
	for _, password := range []string{a.Postgres.Password, a.Broker.Password} {
		list = append(list, password)
		_, inURL, _ := strings.Cut(url.UserPassword("", password).String(), ":")
		if escaped := url.QueryEscape(password); inURL != password || escaped != password {
			list = append(list, inURL, escaped)
		}
	}
	return list
}

// expandAll replaces the templates in the words of a command.
func expandAll(key string, words []string, a manifest.Addresses) ([]string, error) {
	var list []string
	for _, word := range words {
		expanded, err := manifest.Expand(word, a)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", key, err)
		}
		list = append(list, expanded)
	}
	return list, nil
}

// expandEnv replaces the templates in the values of variables, and returns them as
// NAME=value.
func expandEnv(key string, env map[string]string, a manifest.Addresses) ([]string, error) {
	var list []string
	for _, name := range slices.Sorted(maps.Keys(env)) {
		expanded, err := manifest.Expand(env[name], a)
		if err != nil {
			return nil, fmt.Errorf("%s.%s: %w", key, name, err)
		}
		list = append(list, name+"="+expanded)
	}
	return list, nil
}

// cleanEnvironment is ours, without what an outer harness may have set.
func cleanEnvironment() []string {
	return slices.DeleteFunc(os.Environ(), func(v string) bool { return strings.HasPrefix(v, "OUTBOXTEST_") })
}
