package main

import (
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/jackc/pgx/v5"
	"github.com/spf13/cobra"

	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/internal/manifest"
)

// flags are those that several commands share; they mean the same everywhere.
type flags struct {
	// given are the options that a flag each sets, before they are checked.
	given             harness.Options
	known             knownFailures
	json, junit, html string
	partialOK         bool
	evidence          evidence
	verbose           bool
}

// servers adds the flags of the commands that run trials.
func (f *flags) servers(cmd *cobra.Command) {
	set := cmd.Flags()
	set.IntVar(&f.given.Jobs, "jobs", 0, "run `N` trials side by side, from 1, each on servers of its own (default: as many as the machine carries; 1 with servers by URL)")
	set.StringVar(&f.given.Postgres, "postgres", "auto", "`WHERE` PostgreSQL comes from: auto, local, container, embedded (downloaded once), or a postgres:// URL")
	set.StringVar(&f.given.PostgresBin, "postgres-bin", "", "use the PostgreSQL binaries in `DIR` (default: those on the PATH, then the newest in the usual places)")
	set.StringVar(&f.given.Broker, "broker", "auto", "`WHERE` the broker comes from: auto, local or container, for one of the kind that the manifest names; a kind, to run on that one instead: "+strings.Join(manifest.BrokerKinds(), ", ")+" (container:rabbitmq); or a URL: nats://, amqp://, kafka://, sqs://")
	f.containers(cmd)
	set.StringVar(&f.given.Out, "out", harness.DefaultOut, "put what the run leaves (scenarios, histories, logs) into `DIR`")
	set.BoolVar(&f.verbose, "verbose", false, "log what the harness does, on standard error")
}

func (f *flags) machine(cmd *cobra.Command) {
	cmd.Flags().StringVar(&f.json, "json", "", "write the result as JSON to `FILE`; - is standard output, and the text goes to standard error")
}

// pipeline adds the flags of the commands whose result decides about a change.
func (f *flags) pipeline(cmd *cobra.Command) {
	f.viewers(cmd)
	f.known.add(cmd)
	cmd.Flags().BoolVar(&f.partialOK, "partial-ok", false, "exit with 0 where nothing was found and nothing is missing but cells that had no turn within --budget; all else that is unknown stays 2")
}

func (f *flags) viewers(cmd *cobra.Command) {
	f.evidence.add(cmd)
	cmd.Flags().StringVar(&f.html, "html", "", "write the result as one page that needs no network to `FILE`")
	cmd.Flags().StringVar(&f.junit, "junit", "", "write the result as JUnit XML to `FILE`, for the test reports of Jenkins, GitLab and others")
}

// options checks the flags and makes options of them.
func (f *flags) options(a *app, cmd *cobra.Command) (o harness.Options, err error) {
	o = f.given
	if o.Jobs < 0 || o.Jobs == 0 && cmd.Flags().Changed("jobs") {
		return o, badInput("--jobs %d: give a number from 1, or leave it out for as many as the machine carries", o.Jobs)
	}
	if err := where("--postgres", o.Postgres, []string{"auto", "local", "container", "embedded"}, []string{"postgres", "postgresql"}); err != nil {
		return o, err
	}
	if err := whereBroker(o.Broker); err != nil {
		return o, err
	}
	if strings.Contains(o.Postgres, "://") {
		if _, err := pgx.ParseConfig(o.Postgres); err != nil {
			return o, badInput("--postgres: the URL cannot be read: write postgres://USER:PASSWORD@HOST:PORT/DATABASE")
		}
	}
	if o.PostgresBin != "" {
		if o.Postgres != "auto" && o.Postgres != "local" {
			return o, badInput("--postgres-bin chooses a server to start, and --postgres has one already: leave one of them out")
		}
		if o.PostgresBin, err = filepath.Abs(o.PostgresBin); err != nil {
			return o, fmt.Errorf("--postgres-bin: %w", err)
		}
	}
	if o.Out == "" {
		return o, badInput("--out needs a folder, such as --out %s", harness.DefaultOut)
	}
	if err := canTake(o.Out); err != nil {
		return o, badInput("--out %s: %w; name another folder", o.Out, err)
	}
	o.Log = a.logger(f.verbose)
	return inContainers(o)
}

// The bounds of counts. What is beyond them is a slip of the hand.
const (
	mostOrders  = 1000
	mostReplays = 1000
	mostTimes   = 10000

	whyOrders = "each order adds cells to the sweep, and three show what more would"
	whyTimes  = "each is a trial of its own, of a second or so"
)

// within checks a count.
func within(flag string, value, from, most int, why string) error {
	switch {
	case value < from:
		return badInput("%s %d: give a number from %d", flag, value, from)
	case value > most:
		return badInput("%s %d: at most %d: %s", flag, value, most, why)
	}
	return nil
}

// where checks a flag that says where a server comes from. The error does not
// repeat a URL, which may hold a password.
func where(flag, value string, words, schemes []string) error {
	if slices.Contains(words, value) {
		return nil
	}
	mend := "use " + strings.Join(words, ", ") + " or a URL that begins with " + strings.Join(schemes, ":// or ") + "://"
	if !strings.Contains(value, "://") {
		return badInput("%s %q is no place to get a server from: %s", flag, value, mend)
	}
	u, err := url.Parse(value)
	switch {
	case err != nil:
		return badInput("%s: the URL cannot be read: %s", flag, mend)
	case !slices.Contains(schemes, u.Scheme):
		return badInput("%s: the URL begins with %s://: %s", flag, u.Scheme, mend)
	case u.Host == "":
		return badInput("%s: the URL names no host: write %s://HOST:PORT", flag, u.Scheme)
	}
	return nil
}

// canTake tries whether a folder can be made, or written to if it is there, and
// leaves nothing: a violation found after a long run must not be lost for want
// of a place.
func canTake(dir string) error {
	there, err := filepath.Abs(dir)
	if err != nil {
		return err
	}
	for {
		info, err := os.Stat(there)
		if err == nil && !info.IsDir() {
			return fmt.Errorf("%s is a file", there)
		}
		if err == nil {
			break
		}
		parent := filepath.Dir(there)
		if !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, syscall.ENOTDIR) || parent == there {
			return err
		}
		there = parent
	}
	probe, err := os.MkdirTemp(there, ".outboxtest-")
	if err != nil {
		return fmt.Errorf("nothing can be written to %s: %w", there, errors.Unwrap(err))
	}
	return os.Remove(probe)
}
