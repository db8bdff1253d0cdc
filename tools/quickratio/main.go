// Command quickratio runs "outboxtest run TARGET --quick" with two builds in turns, and prints what the second takes in
// relation to the first. "make bench-quick" calls it. With -init, each target is a folder, and the time is that from
// "outboxtest init" to the first violation.
//
//	quickratio [-rounds N] [-flags FLAGS] [-init] OLD NEW TARGET...
package main

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/internal/explain/report"
)

// measurement is one run. The processor time includes that of the servers and of the target.
type measurement struct {
	Verdict string        `json:"verdict"`
	Starts  report.Starts `json:"starts"`

	wall, processor time.Duration
	own             ownTime
}

func main() {
	rounds := flag.Int("rounds", 3, "how often each build runs each target")
	flags := flag.String("flags", "", "more flags of outboxtest run, such as --stop-at-first")
	isInit := flag.Bool("init", false, "time outboxtest init in each TARGET, a folder, until its first violation")
	flag.Parse()
	if flag.NArg() < 3 || *rounds < 1 {
		fmt.Fprintln(os.Stderr, "usage: quickratio [-rounds N] [-flags FLAGS] [-init] OLD NEW TARGET...")
		os.Exit(2)
	}
	measure := measureRun
	if *isInit {
		measure = measureInit
	}
	for _, target := range flag.Args()[2:] {
		run := func(program string) (measurement, error) { return measure(program, target, strings.Fields(*flags)) }
		if err := compare(os.Stdout, target, [2]string(flag.Args()[:2]), *rounds, run); err != nil {
			fmt.Fprintf(os.Stderr, "quickratio: %s: %v\n", target, err)
			os.Exit(1)
		}
	}
}

// compare prints the medians of both programs. Times of runs with different verdicts say nothing, so that is an error.
func compare(w io.Writer, target string, programs [2]string, rounds int, run func(program string) (measurement, error)) error {
	var runs [2][]measurement
	for range rounds {
		for i, program := range programs {
			m, err := run(program)
			if err != nil {
				return err
			}
			if runs[i] = append(runs[i], m); m.Verdict != runs[0][0].Verdict {
				return fmt.Errorf("the verdict of %s is %s, and that of the first run %s", program, m.Verdict, runs[0][0].Verdict)
			}
		}
	}
	before, after := medianOf(runs[0]), medianOf(runs[1])
	_, err := fmt.Fprintf(w, "%s: %s, in %.2f of the time and %.2f of the processor time\n  old: %s\n  new: %s\n", target, after.Verdict,
		after.wall.Seconds()/before.wall.Seconds(), after.processor.Seconds()/before.processor.Seconds(), before, after)
	if err == nil && before.own.command > 0 {
		_, err = fmt.Fprintf(w, "  outboxtest's own processor time: %.2f, and %.2f without its child processes\n",
			after.own.total.Seconds()/before.own.total.Seconds(), after.own.command.Seconds()/before.own.command.Seconds())
	}
	return err
}

// medianOf returns the run with the median time.
func medianOf(runs []measurement) measurement {
	slices.SortFunc(runs, func(a, b measurement) int { return int(a.wall - b.wall) })
	return runs[(len(runs)-1)/2]
}

func (m measurement) String() string {
	text := fmt.Sprintf("%.0f s, %.0f processor seconds", m.wall.Seconds(), m.processor.Seconds())
	if m.own.total > 0 {
		text += fmt.Sprintf(" (%.1f in outboxtest)", m.own.total.Seconds())
	}
	if m.Starts.Total > 0 {
		text += fmt.Sprintf(", %d starts for %d kills", m.Starts.Total, m.Starts.Kills)
	}
	return text
}

func measureRun(program, target string, flags []string) (m measurement, err error) {
	dir, err := os.MkdirTemp("", "quickratio-")
	if err != nil {
		return m, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	result := filepath.Join(dir, "result.json")
	cmd := exec.Command(program, append([]string{"run", target, "--quick", "--out", dir, "--json", result}, flags...)...)
	output := new(strings.Builder)
	cmd.Stdout, cmd.Stderr = output, output
	begin := time.Now()
	if err := cmd.Start(); err != nil {
		return m, err
	}
	stopWatching := watchOwnTime(cmd.Process.Pid)
	err = cmd.Wait()
	m.own = stopWatching()
	// The exit codes 1 and 2 are verdicts.
	if err != nil && (cmd.ProcessState == nil || !slices.Contains([]int{1, 2}, cmd.ProcessState.ExitCode())) {
		return m, fmt.Errorf("%s: %w\n%s", program, err, output)
	}
	m.wall, m.processor = time.Since(begin), cmd.ProcessState.UserTime()+cmd.ProcessState.SystemTime()
	text, err := os.ReadFile(result)
	if err != nil {
		return m, err
	}
	err = json.Unmarshal(text, &m)
	return m, err
}
