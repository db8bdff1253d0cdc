package report

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/properties"
)

// mostEvidence bounds the violations of one property that are told with all
// their evidence; the others keep their fault and what replays them.
const mostEvidence = 2

// Write writes the whole report of a run for people. Colour is for a terminal.
// An error is that of w.
func Write(w io.Writer, r Result, color bool) error {
	var b bytes.Buffer
	fmt.Fprintf(&b, "%s: %s, %s\n", paint(bold, printable(r.Target), color), Mark(r.Verdict, string(r.Verdict), color), extent(r))
	width := 0
	for _, property := range r.Properties {
		width = max(width, len(property.Name))
	}
	for i, property := range r.Properties {
		if i > 0 && len(r.Properties[i-1].Violations) > 0 {
			b.WriteString("\n")
		}
		writeProperty(&b, property, width, partly(r), color)
	}
	if x := r.Explored; x != nil {
		text := fmt.Sprintf("explored %s: %d of %s struck", counted(x.Trials, "random scenario"), x.Struck, counted(x.Faults, "fault"))
		if x.Partly > 0 {
			text += fmt.Sprintf("; %d had a fault that found nothing to strike", x.Partly)
		}
		paragraph(&b, "", text)
	}
	if p := r.Recovery; p != nil {
		paragraph(&b, "", recovered(*p))
	}
	if n := with(r.NotTried, ReasonStopped); n.Cells > 0 {
		paragraph(&b, "", fmt.Sprintf("not tried: %s: %s", n, ReasonStopped))
	}
	if reasons := Reasons(r); len(reasons) > 0 {
		b.WriteString("\nwhat is not known, and why:\n")
		put(&b, foldEach("  ", reasons...))
		if r.Look != "" {
			b.WriteString("look at one by itself: " + printable(r.Look) + "\n")
		}
	}
	if r.Blame != "" {
		paragraph(&b, "", "to blame: "+r.Blame)
	}
	paragraph(&b, "", ground(r))
	if r.Caveat != "" {
		put(&b, Fold("", "note: "+r.Caveat))
	}
	if r.Verdict == properties.Pass {
		put(&b, Fold("", "A pass is no proof: nothing was lost, made up or applied twice at the points that were exercised."))
		if r.Events > 1 {
			put(&b, Fold("", fmt.Sprintf("An order has up to %d events here, not every order as many, and any of them is enough: to judge one kind at a time, "+
				"give event.when in the manifest, as when: 'body:$.type == OrderPlaced'.", r.Events)))
		}
	}
	_, err := w.Write(b.Bytes())
	return err
}

// partly reports whether cells of the run are missing, for whatever reason, or it swept a part only, or nothing.
func partly(r Result) bool {
	return len(r.Unreached)+len(r.NotTried) > 0 || r.Only != "" || r.Points.Total == 0
}

func writeProperty(b *bytes.Buffer, property Property, width int, partly, color bool) {
	line := verdictLine(property.Name, width, Mark(property.Verdict, string(property.Verdict), color), property.Claimed)
	if partly && property.Verdict == properties.Pass {
		line += ", in what was tried"
	}
	b.WriteString(line + "\n")
	told := 0
	for _, v := range property.Violations {
		paragraph(b, "  ", v.Summary)
		if reason := property.known(v); reason != "" {
			put(b, foldEach("    ", "known: "+reason, "fault: "+faultText(v)))
			b.WriteString("    replay it: " + ReplayLine(v) + "\n")
			continue
		}
		lines := Details(v)
		if told++; told > mostEvidence {
			lines = slices.Concat(replayIt(v), Fold("  ", "fault: "+faultText(v)), closing(v))
		}
		for _, line := range lines {
			b.WriteString("  " + line + "\n")
		}
	}
	writeMore(b, property.More)
}

// mostMore bounds how many of the faults that were not looked into are named; the
// JSON object has them all.
const mostMore = 3

func writeMore(b *bytes.Buffer, more []More) {
	if len(more) == 0 {
		return
	}
	paragraph(b, "  ", fmt.Sprintf("seen with %s on the same role, too (not looked into):", counted(len(more), "other fault")))
	for i, m := range more {
		if i == mostMore {
			put(b, Fold("    ", fmt.Sprintf("and %d more: --json has them all", len(more)-i)))
			break
		}
		put(b, Fold("    ", printable(cmp.Or(m.Command, m.Fault))))
	}
}

// recovered tells of the second faults.
func recovered(p Points) string {
	text := fmt.Sprintf("second faults, during a recovery: %d of %s exercised", p.Exercised, counted(p.Total-p.NotApplicable, "cell"))
	if p.NotApplicable > 0 {
		text += fmt.Sprintf(", %d left out", p.NotApplicable)
	}
	return text + "; they are not in the total above"
}

// Pace tells a rate of trials, a slow one by the minute, so that it does not round to nothing.
func Pace(perSecond float64) string {
	if perSecond < 1 {
		return fmt.Sprintf("%.2g trials/min", 60*perSecond)
	}
	return fmt.Sprintf("%.1f trials/s", perSecond)
}

// ground tells what the run stood on.
func ground(r Result) string {
	e := r.Environment
	var parts []string
	if r.Seed != 0 {
		parts = append(parts, fmt.Sprintf("seed %d", r.Seed))
	}
	if r.TrialsPerSecond > 0 {
		parts = append(parts, Pace(r.TrialsPerSecond))
	}
	for _, server := range []struct{ name, version string }{{"PostgreSQL", e.Postgres}, {"", e.Broker}, {"outboxtest", e.Harness}} {
		if server.version != "" {
			parts = append(parts, strings.TrimSpace(server.name+" "+server.version))
		}
	}
	if e.OS != "" {
		parts = append(parts, fmt.Sprintf("%s with %s", e.OS, counted(e.CPUs, "processor")))
	}
	return strings.Join(append(parts, counted(e.Jobs, "job")), ", ")
}

func put(b *bytes.Buffer, lines []string) {
	for _, line := range lines {
		b.WriteString(line + "\n")
	}
}

// paragraph writes a folded text behind an empty line.
func paragraph(b *bytes.Buffer, indent, text string) {
	b.WriteString("\n")
	put(b, Fold(indent, text))
}
