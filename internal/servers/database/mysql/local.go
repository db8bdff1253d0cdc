package mysql

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"

	"github.com/outboxtest/outboxtest/internal/host/engine"
	"github.com/outboxtest/outboxtest/internal/host/proc"
	"github.com/outboxtest/outboxtest/internal/host/usercache"
	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/servers/server"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
)

// localServer is a managed server on this machine: its data folder and its process.
type localServer struct {
	server.Child
	options  database.Options
	program  program
	dataDir  string
	logFile  string
	password string
	port     int
}

func (s *Server) startLocal(ctx context.Context, o database.Options, p program) error {
	l := &localServer{options: o, program: p, dataDir: filepath.Join(o.Dir, string(o.Kind)), logFile: s.logFile, password: s.password}
	if err := l.createDataDir(ctx); err != nil {
		return fmt.Errorf("make a data folder with %s: %w", p.path, err)
	}
	if err := server.StartOnFreePorts(ctx, 1, func(ports []int) error {
		l.port = ports[0]
		return l.Restart(ctx)
	}); err != nil {
		return err
	}
	s.Managed, s.addr, s.user, s.clock = l, server.LoopbackAddr(l.port), server.User, o.Clock
	return nil
}

// createDataDir copies a data folder from the user's cache, because making one takes several seconds.
func (l *localServer) createDataDir(ctx context.Context) error {
	seed, err := l.cachedSeed(ctx)
	if err != nil { // the error comes again if the cache is not its cause
		err = l.initialize(ctx, l.dataDir)
	} else {
		err = server.RunToCompletion(ctx, proc.Spec{Name: "cp", Argv: []string{"cp", "-Rp", seed, l.dataDir}, Env: serverEnvironment(), Guard: l.options.Guard}, 0)
	}
	if err != nil {
		return err
	}
	// The server runs this file at each start, before it accepts a client. A new data folder has a root without a password.
	account := fmt.Sprintf("%s@'127.0.0.1'", server.User)
	statements := fmt.Sprintf("SET sql_log_bin = 0;\nCREATE USER IF NOT EXISTS %[1]s IDENTIFIED BY '%[2]s';\nGRANT ALL ON *.* TO %[1]s WITH GRANT OPTION;\n", account, l.password)
	if l.program.kind == databases.MySQL {
		statements += "ALTER USER root@localhost ACCOUNT LOCK;\n"
	}
	return errors.Join(os.Chmod(l.dataDir, 0o700), os.WriteFile(l.initFile(), []byte(statements), 0o600), os.Mkdir(l.tempDir(), 0o700))
}

func (l *localServer) initFile() string { return l.dataDir + "-init.sql" }

func (l *localServer) tempDir() string { return l.dataDir + "-tmp" }

// initFlags returns the flags that a data folder depends on.
func (l *localServer) initFlags() []string {
	flags := storageFlags(l.program.kind)
	for name, value := range l.options.Settings {
		if optionOf(name) == "lower_case_table_names" {
			flags = append(flags, "--lower-case-table-names="+value)
		}
	}
	return append(flags, userFlags()...)
}

// cachedSeed returns a new data folder that belongs to this program, and holds no password.
func (l *localServer) cachedSeed(ctx context.Context) (string, error) {
	cache, err := usercache.Path(string(l.program.kind))
	build, statErr := l.program.image.Fingerprint(l.program.path)
	if err = cmp.Or(err, statErr); err != nil {
		return "", err
	}
	key := sha256.Sum256(fmt.Append(nil, build, l.initFlags(), zoneFolder))
	seed := filepath.Join(cache, fmt.Sprintf("%s-%x", l.program.text, key[:6]))
	if err := cmp.Or(os.MkdirAll(cache, 0o700), l.program.image.Share(cache)); err != nil {
		return "", err
	}
	unlock, err := server.LockFile(ctx, seed+".lock")
	if err != nil {
		return "", err
	}
	defer unlock()
	if _, err := os.Stat(seed); err == nil {
		return seed, nil
	}
	partial := seed + ".partial"
	if err := l.initialize(ctx, partial); err != nil {
		return "", errors.Join(err, os.RemoveAll(partial))
	}
	return seed, os.Rename(partial, seed)
}

// initialize makes a new data folder, in place of what a killed run may have left there.
func (l *localServer) initialize(ctx context.Context, dataDir string) error {
	zonesFile := filepath.Join(l.options.Dir, "time-zones.sql")
	commands, err := l.program.initCommands(dataDir, zonesFile)
	if err == nil {
		err = errors.Join(os.RemoveAll(dataDir), os.MkdirAll(dataDir, 0o700), os.WriteFile(zonesFile, []byte(timeZoneSQL()), 0o600))
	}
	if err != nil {
		return err
	}
	for _, argv := range commands {
		argv = append(append(argv, l.initFlags()...), "--tmpdir="+l.options.Dir)
		spec := proc.Spec{Name: filepath.Base(argv[0]), Argv: argv, Dir: l.options.Dir, Env: serverEnvironment(), Guard: l.options.Guard}
		if err := server.RunToCompletion(ctx, l.program.image.Enter(spec), 0); err != nil {
			return err
		}
	}
	return nil
}

// userFlags lets the server run as root if the harness does. The programs may lie where no other user can read them.
func userFlags() []string {
	if os.Geteuid() == 0 {
		return []string{"--user=root"}
	}
	return nil
}

// serverEnvironment keeps the user's own variables, such as MYSQL_TCP_PORT or a locale, from the server.
func serverEnvironment() []string {
	return []string{"PATH=" + os.Getenv("PATH") + ":/usr/sbin:/sbin", "LC_ALL=C", "TZ=UTC"}
}

// Restart implements [server.Managed]. It returns when the server has finished its recovery.
func (l *localServer) Restart(ctx context.Context) error {
	argv := slices.Concat([]string{
		l.program.path, "--no-defaults", "--datadir=" + l.dataDir, "--tmpdir=" + l.tempDir(), "--secure-file-priv=" + l.tempDir(), "--init-file=" + l.initFile(),
		"--bind-address=127.0.0.1", "--port=" + strconv.Itoa(l.port),
		"--socket=server.sock", "--pid-file=server.pid", // an absolute path may be too long for a socket
	}, userFlags(), serverFlags(l.program.kind, l.options.Settings))
	// MySQL refuses to start if the process that the file names exists, and that may be another one by now.
	if err := os.Remove(filepath.Join(l.dataDir, "server.sock.lock")); err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	return l.Start(ctx, l.program.image.Enter(proc.Spec{
		Name: filepath.Base(l.program.path), Argv: argv, Dir: l.dataDir, Env: append(serverEnvironment(), l.options.Clock.ThreadedServerEnv()...),
		LogPath: l.logFile, MaxLogBytes: l.options.MaxLogBytes, Guard: l.options.Guard, Secrets: []string{l.password},
	}), func(ctx context.Context, p *proc.Process) error {
		return server.PollUntilReady(ctx, p, func() error { return logIn(ctx, server.LoopbackAddr(l.port), server.User, l.password) })
	})
}

// startContainer starts a server in a container, with the same settings as a local one.
func (s *Server) startContainer(ctx context.Context, o database.Options) error {
	const port, user = 3306, "root"
	e, err := o.FindEngine(ctx)
	if err != nil {
		return err
	}
	image := cmp.Or(o.Image, s.Descriptor().DefaultImage)
	c, err := server.StartContainer(ctx, e, engine.Spec{
		Name: string(o.Kind), Image: image, Command: serverFlags(o.Kind, o.Settings), Ports: map[int]int{port: 0},
		Env:     []string{"MYSQL_ROOT_PASSWORD=" + s.password}, // the images of both kinds read this name
		LogPath: s.logFile, MaxLogBytes: o.MaxLogBytes, Secrets: []string{s.password},
	}, func(ctx context.Context, c *engine.Container) error {
		return logIn(ctx, c.Addr(port), user, s.password)
	})
	if err != nil {
		return err
	}
	s.Managed, s.addr, s.user, s.image = c, c.Container().Addr(port), user, image
	return nil
}
