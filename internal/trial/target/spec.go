package target

import (
	"encoding/json"
	"fmt"
	"maps"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/host/proc"
	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/manifest/connector"
	"github.com/outboxtest/outboxtest/internal/trial/debezium"
	"github.com/outboxtest/outboxtest/internal/trial/roles"
)

// instanceAddresses returns the server addresses and credentials that are passed to an instance. databaseAddr and
// brokerAddr have the form host:port.
func (l *Launcher) instanceAddresses(id faults.Instance, database, databaseAddr, brokerAddr string, stream broker.Stream) manifest.Addresses {
	host, port, _ := net.SplitHostPort(brokerAddr)
	b := stream.Address(brokerAddr)
	return manifest.Addresses{
		Instance: id.String(), Database: l.databaseAddress(database, databaseAddr), Topic: stream.Topic(), Stream: stream.Name(), Data: l.Files.dataDir,
		Broker: manifest.BrokerAddress{URL: b.URL, Addr: brokerAddr, Host: host, Port: port, User: b.User, Password: b.Password},
	}
}

func (l *Launcher) databaseAddress(database, addr string) manifest.DatabaseAddress {
	host, port, _ := net.SplitHostPort(addr)
	user, password := l.Stack.Database.Credentials()
	return manifest.DatabaseAddress{
		URL: l.Stack.Database.URL(database, addr), Host: host, Port: port, Addr: addr, User: user, Password: password, Name: database}
}

// configureInstance sets the instance's port, files, readiness rule and command. The instance must already have its ID,
// its addresses and its container, if it uses one. The caller must release the port, even after an error.
func (l *Launcher) configureInstance(in *Instance, filesDir, logsDir string) error {
	p := l.Target.Process(in.ID.Role)
	in.ReadyRule, in.ReadyTimeout = p.Ready, p.StartBudget()
	in.isScheduled = in.ID.Is(faults.Relay) && l.Target.Relay.Every > 0
	builtin, settings := l.builtinRole(in.ID)
	if in.IsBuiltin = builtin != ""; !in.IsBuiltin {
		in.Addresses.TLS = l.trust.provideFiles(in.container, in.image)
		if err := l.assignPortAndFiles(in, p.Files, filesDir); err != nil {
			return err
		}
	}
	a, usesStdio := in.Addresses, in.ID.Is(faults.App) && len(l.Target.App.Place) == 0
	s := &in.Spec
	*s = proc.Spec{
		Name: in.ID.String(), Dir: l.Target.WorkDir(p), LogPath: filepath.Join(logsDir, in.ID.String()+".log"),
		PipeStdin: usesStdio, PipeStdout: usesStdio, Guard: l.Guard, Secrets: l.secretsWith(a),
		Env: append(l.inheritedEnvironment(l.Target.WorkDir(p)), manifest.Environment(a)...),
	}
	s.Env = append(s.Env, ownPIDFile(*s)...)
	if in.image != nil {
		in.image.begin(s, p.Dir, manifest.Environment(a))
	} else if p.InContainer() { // a container inherits nothing from this machine
		s.Dir, s.Env = p.Dir, manifest.Environment(a)
	}
	var command []string
	switch {
	case in.IsBuiltin:
		text, err := json.Marshal(settings)
		if err != nil {
			return fmt.Errorf("write the settings of the role %s: %w", builtin, err)
		}
		l.useHarnessBinary(s, builtin)
		s.Env = append(s.Env, roles.SettingsEnvVar+"="+string(text))
	case in.ID.Is(faults.Relay) && l.connectWorker != nil:
		settings, err := l.connectWorker.EnvFor(l.Target, a, filesDir, !in.group.HasFaults.Load(), in.group.IsFirstDeployment)
		if err != nil {
			return err
		}
		if in.group.IsFirstDeployment { // the manifest's own rule would not wait for the offset
			in.ReadyRule = manifest.Ready{Log: connector.ReadyPattern}
		}
		argv, env := l.SelfCommand(debezium.Role)
		s.Argv, s.Env, in.taskWatcher = argv, append(append(s.Env, env...), settings), &debezium.TaskWatcher{}
	case l.Target.Go[in.ID.Role] != nil:
		l.useHarnessBinary(s, roles.RoleEnvValue(l.Target.Name, in.ID.Role))
	default:
		command = p.Start
	}
	err := expandCommand(s, in.ID.Role+".start", command, in.ID.Role+".env", p.Env, a)
	if err == nil {
		in.besideScript, err = l.besideScript(in.ID.Role+".beside", p, a)
	}
	if err != nil {
		return err
	}
	return l.completeSpec(in)
}

// completeSpec adds the clock, the trusted authority, and what makes a start quicker.
func (l *Launcher) completeSpec(in *Instance) error {
	s := &in.Spec
	if in.IsBuiltin {
		return nil
	}
	if s.Env = withTrust(s.Env, in.Addresses.TLS); in.image != nil {
		return in.image.complete(s, l.Clock)
	}
	*s = l.goLinkStepByRole[in.ID.Role].Apply(*s)
	if s.Env = l.Clock.Env(s.Env); in.container == nil && l.ClassArchives != nil {
		in.java = l.ClassArchives.Find(*s)
	}
	return nil
}

// ownPIDFile returns a variable for a Rack application. Rails does not start while its folder has the pid file of another instance.
func ownPIDFile(s proc.Spec) []string {
	if _, err := os.Stat(filepath.Join(s.Dir, "config.ru")); err != nil {
		return nil
	}
	return []string{"PIDFILE=" + strings.TrimSuffix(s.LogPath, ".log") + ".pid"}
}

// builtinRole returns the name and the settings of the harness's own implementation of the instance's role.
// The name is empty if the target implements the role.
func (l *Launcher) builtinRole(id faults.Instance) (name string, settings any) {
	switch {
	case id.Is(faults.App) && len(l.Target.App.SQL) > 0:
		return roles.SQLApp, roles.SQLSettingsOf(l.Target.Manifest)
	case id.Is(faults.Consumer) && !manifest.HasOwnConsumer(l.Target.Manifest):
		return roles.Consumer, roles.ConsumerSettings{Event: l.Target.EventWithAbsolutePaths(), Queues: BrokerLayout(l.Target).Queues}
	}
	return "", nil
}

// useHarnessBinary changes the spec s so that it starts the harness's own binary in the named role.
func (l *Launcher) useHarnessBinary(s *proc.Spec, role string) {
	argv, env := l.SelfCommand(role)
	s.Argv, s.Dir, s.Env = argv, "", append(s.Env, env...)
}

// assignPortAndFiles gives the instance a port and its files, and adds both to its addresses. An instance in a
// container uses a fixed port, and its files are written inside the container.
func (l *Launcher) assignPortAndFiles(in *Instance, templates map[string]string, dir string) (err error) {
	files := &in.files
	if c := in.container; c != nil {
		in.Addresses.Port, dir, files = c.config.Listens(), c.config.FilesInside(), &c.files
	} else if in.isolation != nil {
		in.Addresses.Port = strconv.Itoa(in.isolation.port)
	} else if in.Port, err = l.Ports.Take(in.ID.String()); err != nil {
		return fmt.Errorf("prepare %s: %w", in.ID, err)
	} else {
		in.Addresses.Port = in.Port.String()
	}
	if len(templates) == 0 {
		return nil
	}
	if in.image != nil {
		dir, files = in.image.config.FilesInside(), &instanceFiles{}
		defer func() { in.image.addFiles(*files) }()
	}
	in.Addresses.Files = dir
	*files = instanceFiles{dir: dir, contentByPath: map[string]string{}}
	for name, template := range templates {
		if files.contentByPath[name], err = manifest.Expand(template, in.Addresses); err != nil {
			return fmt.Errorf("%s.files.%s: %w", in.ID.Role, name, err)
		}
	}
	return nil
}

// secretsWith returns the target's secrets and the passwords in an instance's addresses, both plain and escaped as in a URL.
func (l *Launcher) secretsWith(a manifest.Addresses) []string {
	list := slices.Clone(l.Secrets)
	passwords := []string{a.Database.Password, a.Broker.Password}
	for _, d := range a.Destinations {
		passwords = append(passwords, d.Password)
	}
	for _, password := range passwords {
		list = append(list, password)
		_, inURL, _ := strings.Cut(url.UserPassword("", password).String(), ":")
		if escaped := url.QueryEscape(password); inURL != password || escaped != password {
			list = append(list, inURL, escaped)
		}
	}
	return list
}

// expandCommand fills in the templates of a command's arguments and environment variables, and appends the results
// to s. argsKey and envKey are the manifest keys that an error message names.
func expandCommand(s *proc.Spec, argsKey string, args []string, envKey string, env map[string]string, a manifest.Addresses) error {
	for _, arg := range args {
		expanded, err := manifest.Expand(arg, a)
		if err != nil {
			return fmt.Errorf("%s: %w", argsKey, err)
		}
		s.Argv = append(s.Argv, expanded)
	}
	for _, name := range slices.Sorted(maps.Keys(env)) {
		expanded, err := manifest.Expand(env[name], a)
		if err != nil {
			return fmt.Errorf("%s.%s: %w", envKey, name, err)
		}
		s.Env = append(s.Env, name+"="+expanded)
	}
	return nil
}

// environmentWithoutHarnessVars returns this process's environment without the OUTBOXTEST_ variables, which a parent outboxtest
// process may have set.
func environmentWithoutHarnessVars() []string {
	return slices.DeleteFunc(os.Environ(), func(v string) bool { return strings.HasPrefix(v, "OUTBOXTEST_") })
}

// inheritedEnvironment lets Python keep its compiled modules in an overlay. Images for CI often forbid that, and each start then takes
// about three times as long.
func (l *Launcher) inheritedEnvironment(workDir string) []string {
	env := environmentWithoutHarnessVars()
	if o := l.Files.overlays; o == nil || !slices.ContainsFunc(realPaths(workDir), func(dir string) bool { return isBelowAny(dir+"/.", o.Overlaid) }) {
		return env
	}
	return slices.DeleteFunc(env, func(v string) bool { return strings.HasPrefix(v, "PYTHONDONTWRITEBYTECODE=") })
}

// instanceFiles holds the files that the manifest defines for one instance.
type instanceFiles struct {
	dir           string
	contentByPath map[string]string // by relative path, with slashes
}

// write creates the files, and restores those that have changed. It does not touch files that the instance has
// added. The files may contain passwords, so only the current user can read them.
func (f instanceFiles) write() error {
	for _, name := range slices.Sorted(maps.Keys(f.contentByPath)) {
		path := filepath.Join(f.dir, filepath.FromSlash(name))
		if text, err := os.ReadFile(path); err == nil && string(text) == f.contentByPath[name] {
			continue
		}
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			return fmt.Errorf("make the folder of the file %s: %w", name, err)
		}
		if err := os.WriteFile(path, []byte(f.contentByPath[name]), 0o600); err != nil {
			return fmt.Errorf("write the file %s: %w", name, err)
		}
	}
	return nil
}
