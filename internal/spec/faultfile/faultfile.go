// Package faultfile reads and writes a fault in the YAML form that scenario files and incident files share.
package faultfile

import (
	"bytes"
	"cmp"
	"fmt"
	"regexp"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/faults"
)

// unquotedPointPattern matches a fault point such as relay.0/postgres "commit" #1, with or without single quotes
// around it. Without the quotes, YAML would read "#1" as a comment and silently drop the rest of the point.
var unquotedPointPattern = regexp.MustCompile(`'?(?:app|relay|consumer|consumers\.[\w-]+)\.(?:[0-9]+|\*)/(?:postgres|database|broker) "(?:[^"\\\n]|\\.)*"` +
	`(?: +of +"(?:[^"\\\n]|\\.)*")?(?: +for +[\w#()-]+)?(?: +#[0-9]+)?(?: +[a-z]+)?'?`)

// QuotePoints puts the points in the text of a file in quotes. Call it before the file is decoded.
func QuotePoints(data []byte) []byte {
	return unquotedPointPattern.ReplaceAllFunc(data, func(p []byte) []byte {
		if p[0] == '\'' {
			return p
		}
		return []byte("'" + strings.ReplaceAll(string(bytes.TrimSuffix(p, []byte("'"))), "'", "''") + "'")
	})
}

// Fault is a fault as a file has it.
type Fault struct {
	At            string      `yaml:"at,omitempty"`
	Do            string      `yaml:"do"`
	With          string      `yaml:"with,omitempty"`
	By            string      `yaml:"by,omitempty"`
	Lagging       bool        `yaml:"lagging,omitempty"`
	LosingSlots   bool        `yaml:"losing_slots,omitempty"`
	OneConnection bool        `yaml:"one_connection,omitempty"`
	Later         string      `yaml:"later,omitempty"`
	For           string      `yaml:"for,omitempty"`
	Until         string      `yaml:"until,omitempty"`
	Drop          []string    `yaml:"drop,omitempty"`
	Then          faults.Then `yaml:"then,omitempty"`
}

// ParseAll parses a list of faults. An error names the fault by its number.
func ParseAll(from []Fault) (list []faults.Fault, err error) {
	for i, ff := range from {
		fault, err := ff.Parse()
		if err != nil {
			return nil, fmt.Errorf("faults: fault %d: %w", i+1, err)
		}
		list = append(list, fault)
	}
	return list, nil
}

// Parse reads the fault's values. It does not check whether they fit together.
func (ff Fault) Parse() (f faults.Fault, err error) {
	if f, err = faults.ParseAction(ff.Do); err != nil {
		return f, fmt.Errorf("do: %w", err)
	}
	f.Then, f.With, f.By, f.Lagging, f.LosesSlots = ff.Then, faults.Refusal(ff.With), faults.Shutdown(ff.By), ff.Lagging, ff.LosingSlots
	f.OneConnection = ff.OneConnection
	if clock, ok := strings.CutPrefix(ff.At, "clock "); ok && f.Do != faults.Elapse {
		if f.Clock, err = time.ParseDuration(strings.TrimSpace(clock)); err != nil {
			return f, fmt.Errorf("at: clock %q is not a time: want clock 120ms", clock)
		}
	} else if ff.At == "" && f.Do != faults.Elapse {
		return f, fmt.Errorf(`at: is missing: want a point, such as 'relay.0/postgres "update outbox" #1 unanswered', or clock 120ms`)
	} else if ff.At != "" {
		p, err := faults.ParsePoint(ff.At)
		if err != nil {
			return f, fmt.Errorf("at: %w", err)
		}
		f.At = &p
	}
	if f.Later, err = time.ParseDuration(cmp.Or(ff.Later, "0")); err != nil {
		return f, fmt.Errorf("later: %q is not a time: want 5s", ff.Later)
	}
	if err = f.SetDuration(cmp.Or(ff.For, "0")); err != nil {
		return f, fmt.Errorf("for: %w", err)
	}
	if ff.Until != "" {
		p, err := faults.ParsePoint(ff.Until)
		if err != nil {
			return f, fmt.Errorf("until: %w", err)
		}
		f.Until = &p
	}
	for _, d := range ff.Drop {
		p, err := faults.ParsePoint(d)
		if err != nil {
			return f, fmt.Errorf("drop: %w", err)
		}
		f.Drop = append(f.Drop, p)
	}
	return f, nil
}

// FormatAll returns the faults in the form that [ParseAll] reads.
func FormatAll(from []faults.Fault) (list []Fault) {
	for _, f := range from {
		list = append(list, format(f))
	}
	return list
}

func format(f faults.Fault) Fault {
	ff := Fault{Do: f.Action(), With: string(f.With), By: string(f.By), Lagging: f.Lagging, LosingSlots: f.LosesSlots, OneConnection: f.OneConnection, For: f.DurationText(), Then: f.Then}
	if f.At != nil {
		ff.At = f.At.String()
	} else if !f.IsDuringPrevious() {
		ff.At = "clock " + f.Clock.String()
	}
	if f.Later != 0 {
		ff.Later = f.Later.String()
	}
	if f.Until != nil {
		ff.Until = f.Until.String()
	}
	for _, p := range f.Drop {
		ff.Drop = append(ff.Drop, p.String())
	}
	return ff
}
