package main

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/outboxtest/outboxtest/cmd/outboxtest/internal/exit"
	"github.com/outboxtest/outboxtest/cmd/outboxtest/internal/output"
	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/sweep/incident"
	"github.com/outboxtest/outboxtest/properties"
)

// incidentsCommand implements the subcommand "outboxtest incidents". It is a run with another plan.
type incidentsCommand struct {
	runCommand
	isListWanted bool
}

// sweepOnlyFlags returns the flags of run that choose the cells of a sweep or random scenarios.
func sweepOnlyFlags() []string {
	return []string{"quick", "orders", "faults", "points", "route", "depth", "chain", "explore", "explore-trials", "seed", "sweep"}
}

func newIncidentsCommand(a *cliApp) *cobra.Command {
	c := &incidentsCommand{runCommand: runCommand{app: a}}
	cmd := &cobra.Command{
		Use:   "incidents TARGET",
		Short: "Test a target with stories from production",
		Long: `incidents puts a target through stories from production: the servers' own errors,
restarts, a failover, a long outage, a backlog, poison events, a week of downtime,
a pooler and large ids. For each story it says whether the target survived. A
violation is replayed, explained and saved in the same way as by run.

Some stories depend on a choice that a team may not have made, such as a pooler.
Their violations are warnings, unless the manifest claims to survive the story or
--only names it. --list shows the stories with their symptoms and their claims.

--from runs your own stories in place of the built-in ones. docs/guides/incidents.md
explains how to write one.`,
		Example: `  outboxtest incidents outbox.yaml
  outboxtest incidents --list
  outboxtest incidents outbox.yaml --only failover,backlog
  outboxtest incidents outbox.yaml --only failover/lagging
  outboxtest incidents outbox.yaml --from post-mortems`,
		Args: withUsageInArgsError(func(cmd *cobra.Command, args []string) error {
			if c.isListWanted && len(args) > 0 {
				return errors.New("--list needs no target")
			} else if c.isListWanted {
				return nil
			}
			return cobra.ExactArgs(1)(cmd, args)
		}),
		RunE: a.withVerdictRecording(c.run),
	}
	c.addFlags(cmd)
	set, o := cmd.Flags(), &c.serverFlags.unvalidatedOptions
	o.Incidents = true
	set.StringSliceVar(&o.OnlyIncidents, "only", nil, "run only the incidents or variants with these `NAMES`, such as failover or failover/lagging; their violations count without a claim")
	set.StringVar(&o.IncidentsFrom, "from", "", "run the incident files in `DIR`, or one such file, in place of the built-in incidents")
	set.BoolVar(&c.isListWanted, "list", false, "show each incident with its symptoms and its variants, and run nothing")
	for _, name := range sweepOnlyFlags() { // these flags stay, so that their error can say where they belong
		set.Lookup(name).Hidden = true
	}
	set.Lookup("budget").Usage = "end the run after `DURATION`, such as 10m, counted from the end of the build, unless an event is overdue; untried variants make the verdict unknown"
	set.Lookup("shard").Usage = "run only part `I/N` of the variants, such as 1/4; outboxtest merge joins the parts"
	set.Lookup("stop-at-first").Usage = "end the run at the first violation that a replay reproduces"
	set.Lookup("replays").Usage = "replay a violation `N` times before reporting it, at most 1000 (default: once)"
	return cmd
}

func (c *incidentsCommand) run(cmd *cobra.Command, args []string) (properties.Verdict, error) {
	o, isSet := &c.serverFlags.unvalidatedOptions, cmd.Flags().Changed
	for _, name := range sweepOnlyFlags() {
		if isSet(name) {
			return "", exit.BadInput("--%s belongs to outboxtest run, because each incident has its own orders and faults: choose incidents with --only, or write your own for --from", name)
		}
	}
	if isSet("only") && len(o.OnlyIncidents) == 0 || isSet("from") && o.IncidentsFrom == "" {
		return "", exit.BadInput("--only needs the name of an incident, and --from needs a folder: outboxtest incidents --list shows the names")
	}
	for i, name := range o.OnlyIncidents {
		o.OnlyIncidents[i] = strings.TrimSpace(name)
	}
	// The harness reads the files too, but a mistake in them should not cost the result of the last run.
	list, err := incident.LoadSelected(o.IncidentsFrom, o.OnlyIncidents)
	if err != nil {
		return "", &harness.InputError{What: err.Error()}
	}
	if !c.isListWanted {
		return c.runCommand.run(cmd, args)
	}
	out, err := c.outputFlags.Open(c.app.stdout, c.app.stderr)
	if err != nil {
		return "", err
	}
	listing := listIncidents(list)
	output.PrintLines(out.Text, listing.lines())
	return properties.Pass, out.WriteJSON(listing)
}

// incidentListing is what "incidents --list" prints.
type incidentListing struct {
	Version   int              `json:"version"`
	Incidents []listedIncident `json:"incidents"`
}

type listedIncident struct {
	Name     string          `json:"name"`
	Story    string          `json:"story"`
	Symptoms []string        `json:"symptoms"`
	Variants []listedVariant `json:"variants"`
}

type listedVariant struct {
	Name        string `json:"name"`
	WarnsUnless string `json:"warns_unless,omitempty"`
}

func listIncidents(list []incident.Incident) incidentListing {
	listing := incidentListing{Version: report.Version}
	for _, in := range list {
		listed := listedIncident{Name: in.Name, Story: in.Story, Symptoms: append([]string{}, in.Symptoms...)}
		for _, v := range in.Variants {
			listed.Variants = append(listed.Variants, listedVariant{in.FullName(v), in.ClaimFor(v)})
		}
		listing.Incidents = append(listing.Incidents, listed)
	}
	return listing
}

func (l incidentListing) lines() (lines []string) {
	for i, in := range l.Incidents {
		if i > 0 {
			lines = append(lines, "")
		}
		lines = append(append(lines, in.Name), report.Wrap("  ", in.Story)...)
		for _, symptom := range in.Symptoms {
			lines = append(lines, report.Wrap("  ", "symptom: "+symptom)...)
		}
		var names, claims []string
		namesByClaim := map[string][]string{}
		for _, v := range in.Variants {
			if v.WarnsUnless != "" && namesByClaim[v.WarnsUnless] == nil {
				claims = append(claims, v.WarnsUnless)
			}
			names, namesByClaim[v.WarnsUnless] = append(names, v.Name), append(namesByClaim[v.WarnsUnless], v.Name)
		}
		if len(names) > 1 {
			lines = append(lines, report.Wrap("  ", "variants: "+strings.Join(names, ", "))...)
		}
		for _, claim := range claims {
			lines = append(lines, report.Wrap("  ", fmt.Sprintf("only a warning without the claim %s: %s", claim, strings.Join(namesByClaim[claim], ", ")))...)
		}
	}
	return lines
}
