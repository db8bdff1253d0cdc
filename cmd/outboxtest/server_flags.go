package main

import (
	"cmp"
	"fmt"
	"log/slog"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/servers/database/engines"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"

	"github.com/spf13/cobra"

	"github.com/outboxtest/outboxtest/cmd/outboxtest/internal/exit"
	"github.com/outboxtest/outboxtest/cmd/outboxtest/internal/output"
	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
)

// These constants are values of the flags --database, --postgres and --broker.
const (
	serverSourceAuto      = "auto"
	serverSourceLocal     = "local"
	serverSourceContainer = "container"
)

// serverFlags are the flags of every command that starts servers and runs trials.
type serverFlags struct {
	// unvalidatedOptions holds the options exactly as the flags set them.
	unvalidatedOptions harness.Options
	verbose            bool
	clock              string
}

func (f *serverFlags) addToCommand(cmd *cobra.Command) {
	set, o := cmd.Flags(), &f.unvalidatedOptions
	set.IntVar(&o.Jobs, "jobs", 0, "run `N` trials in parallel, each with its own database server (default: as many as this machine can handle; 1 if a server is given by URL)")
	set.StringVar(&o.Database, "database", serverSourceAuto, "`WHERE` the database comes from: auto, local or container start the kind that the manifest names; "+
		strings.Join(databases.Kinds(), ", ")+" or container:KIND start that kind instead; or give a URL: "+strings.Join(databases.Schemes(), "://, ")+"://")
	set.StringVar(&o.DatabaseBin, "database-bin", "", "use the programs of the database server in `DIR` (default: those on the PATH, then those in the usual places)")
	set.StringVar(&o.DatabaseImage, "database-image", "", "run the database in a container from `IMAGE`, such as mysql:9 (default with --database container: the official image)")
	set.StringVar(&o.Postgres, "postgres", serverSourceAuto, "`WHERE` PostgreSQL comes from: auto, local, container, embedded (downloaded once), or a postgres:// URL")
	set.StringVar(&o.PostgresBin, "postgres-bin", "", "use the PostgreSQL binaries in `DIR` (default: those on the PATH, then the newest in the usual places)")
	set.StringVar(&o.Broker, "broker", serverSourceAuto, "`WHERE` the broker comes from: auto, local or container start the kind that the manifest names; "+
		strings.Join(brokers.Kinds(), ", ")+" or container:KIND start that kind instead; or give a URL: "+strings.Join(brokers.Schemes(), "://, ")+"://")
	set.StringVar(&o.PostgresImage, "postgres-image", "", "run PostgreSQL in a container from `IMAGE`, such as postgres:17 (default with --postgres container: postgres:16)")
	set.StringVar(&o.BrokerImage, "broker-image", "", "run the broker in a container from `IMAGE`, such as rabbitmq:4 (default with --broker container: the official image)")
	set.StringVar(&o.Registry, "registry", "", "pull from `HOST/PATH` every image whose name has no registry")
	set.StringVar(&o.Pull, "pull", pullMissing, "`WHEN` to pull images: missing, always or never")
	set.String(outerFlag, cmp.Or(os.Getenv(outerEnvVar), string(outerAuto)), "`WHEN` outboxtest runs itself in one container: auto (for unpacked images, "+
		"where this machine cannot isolate), never, or the name of an image in which it always does; "+outerEnvVar+" sets the default")
	set.StringVar(&f.clock, "clock", string(manifest.ClockAuto), "the `KIND` of clock: auto skips the time in which the target only waits, wherever that works; real never does")
	set.StringVar(&o.Out, "out", harness.DefaultOut, "write the HTML report, scenarios, histories and logs of the run to `DIR`")
	set.BoolVar(&f.verbose, "verbose", false, "log what the harness does to standard error")
}

// harnessOptions checks the flags and turns them into options for the harness.
func (f *serverFlags) harnessOptions(a *cliApp, cmd *cobra.Command) (o harness.Options, err error) {
	o = f.unvalidatedOptions
	if o.RealClock = manifest.ClockKind(f.clock) == manifest.ClockReal; !manifest.ClockKind(f.clock).IsValid() {
		return o, exit.BadInput("--clock %s: write %s or %s", f.clock, manifest.ClockAuto, manifest.ClockReal)
	}
	if o.Jobs < 0 || o.Jobs == 0 && cmd.Flags().Changed("jobs") {
		return o, exit.BadInput("--jobs %d: give a number of at least 1, or leave the flag out for as many jobs as this machine can handle", o.Jobs)
	}
	if err := checkServerFlagValue("--postgres", o.Postgres, []string{serverSourceAuto, serverSourceLocal, serverSourceContainer, "embedded"}, []string{"postgres", "postgresql"}); err != nil {
		return o, err
	}
	if err := checkKindFlagValue("broker", o.Broker, brokers.Kinds(), brokers.Schemes()); err != nil {
		return o, err
	}
	if err := checkKindFlagValue("database", o.Database, databases.Kinds(), databases.Schemes()); err != nil {
		return o, err
	}
	for flag, value := range map[string]string{"--postgres": o.Postgres, "--database": o.Database} {
		if scheme, _, isURL := strings.Cut(value, "://"); isURL && !engines.CanReadURL(value) {
			return o, exit.BadInput("%s: the URL cannot be read: write %s://USER:PASSWORD@HOST:PORT/DATABASE", flag, scheme)
		}
	}
	if o.DatabaseBin != "" {
		if strings.Contains(o.Database, "://") || strings.HasPrefix(o.Database, serverSourceContainer) || o.DatabaseImage != "" {
			return o, exit.BadInput("--database-bin runs the database on this machine, but another flag chooses a different server: leave one of them out")
		}
		if o.DatabaseBin, err = filepath.Abs(o.DatabaseBin); err != nil {
			return o, fmt.Errorf("--database-bin: %w", err)
		}
	}
	if o.PostgresBin != "" {
		if o.Postgres != serverSourceAuto && o.Postgres != serverSourceLocal {
			return o, exit.BadInput("--postgres-bin and --postgres choose different servers: leave one of them out")
		}
		if o.PostgresBin, err = filepath.Abs(o.PostgresBin); err != nil {
			return o, fmt.Errorf("--postgres-bin: %w", err)
		}
	}
	if o.Out == "" {
		return o, exit.BadInput("--out needs a folder, such as --out %s", harness.DefaultOut)
	}
	if err := output.CheckOutFolder(o.Out); err != nil {
		return o, err
	}
	if f.verbose {
		a.progressMeter.DisableStatusLine()
		o.Log = slog.New(slog.NewTextHandler(a.stderr, &slog.HandlerOptions{Level: slog.LevelDebug}))
	}
	return applyImageFlags(o)
}

// applyImageFlags validates the flags for container images. If a flag names an image for a server, that server is
// set to run in a container.
func applyImageFlags(o harness.Options) (harness.Options, error) {
	if !slices.Contains([]string{"missing", "always", "never"}, o.Pull) {
		return o, exit.BadInput("--pull %q: use missing, always or never", o.Pull)
	}
	if o.PostgresImage != "" {
		if o.Postgres != serverSourceAuto && o.Postgres != serverSourceContainer || o.PostgresBin != "" {
			return o, exit.BadInput("--postgres-image runs PostgreSQL in a container, but another flag chooses a different server: leave one of them out")
		}
		o.Postgres = serverSourceContainer
	}
	var err error
	if o.Database, err = inContainerIf(o.DatabaseImage != "", "database", o.Database, databases.Kinds()); err == nil {
		o.Broker, err = inContainerIf(o.BrokerImage != "", "broker", o.Broker, brokers.Kinds())
	}
	return o, err
}

// inContainerIf returns the value of the flag --broker or --database for a server whose image may have been named.
func inContainerIf(hasImage bool, server, value string, kinds []string) (string, error) {
	switch {
	case !hasImage, strings.HasPrefix(value, serverSourceContainer):
		return value, nil
	case value == serverSourceAuto:
		return serverSourceContainer, nil
	case slices.Contains(kinds, value):
		return serverSourceContainer + ":" + value, nil
	}
	return "", exit.BadInput("--%[1]s-image runs the %[1]s in a container, but --%[1]s chooses a different %[1]s: leave one of them out", server)
}

// checkKindFlagValue checks the value of the flag --broker or --database.
func checkKindFlagValue(server, value string, kinds, schemes []string) error {
	kind, inContainer := strings.CutPrefix(value, serverSourceContainer+":")
	if !inContainer {
		return checkServerFlagValue("--"+server, value, append([]string{serverSourceAuto, serverSourceLocal, serverSourceContainer}, kinds...), schemes)
	}
	if !slices.Contains(kinds, kind) {
		return exit.BadInput("--%[1]s %[2]s: %[3]q is not a %[1]s: use %[4]s", server, value, kind, strings.Join(kinds, ", "))
	}
	return nil
}

// checkServerFlagValue checks that a flag's value is one of the allowed words, or a URL with an allowed scheme. The
// error message never includes the URL, because a URL may contain a password.
func checkServerFlagValue(flag, value string, words, schemes []string) error {
	if slices.Contains(words, value) {
		return nil
	}
	fix := "use " + strings.Join(words, ", ") + " or a URL that begins with " + strings.Join(schemes, ":// or ") + "://"
	u, err := url.Parse(value)
	switch {
	case !strings.Contains(value, "://"):
		return exit.BadInput("%s %q is not a valid value: %s", flag, value, fix)
	case err != nil:
		return exit.BadInput("%s: the URL cannot be read: %s", flag, fix)
	case !slices.Contains(schemes, u.Scheme):
		return exit.BadInput("%s: the URL begins with %s://: %s", flag, u.Scheme, fix)
	case u.Host == "":
		return exit.BadInput("%s: the URL names no host: write %s://HOST:PORT", flag, u.Scheme)
	}
	return nil
}
