package main

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"
)

// measureInit times "outboxtest init" in a folder until it announces its first violation, or else until it passes.
func measureInit(program, folder string, flags []string) (m measurement, err error) {
	dir, err := os.MkdirTemp("", "quickratio-")
	if err != nil {
		return m, err
	}
	manifest := filepath.Base(dir) + ".yaml"
	defer func() { err = errors.Join(err, os.RemoveAll(dir), os.RemoveAll(filepath.Join(folder, manifest))) }()
	cmd := exec.Command(program, append([]string{"init", folder, "--yes", "--file", manifest, "--out", dir}, flags...)...)
	output, err := cmd.StdoutPipe()
	if err != nil {
		return m, err
	}
	cmd.Stderr = cmd.Stdout
	begin := time.Now()
	if err := cmd.Start(); err != nil {
		return m, err
	}
	text, hasViolation := readUntilViolation(output)
	if m.wall, m.Verdict = time.Since(begin), "pass"; hasViolation {
		m.Verdict = "fail"
		_ = cmd.Process.Signal(os.Interrupt) // it may have ended by itself
	}
	_, _ = io.Copy(io.Discard, output)
	if err := cmd.Wait(); err != nil && !hasViolation {
		return m, fmt.Errorf("%s: %w\n%s", program, err, text)
	}
	m.processor = cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
	return m, nil
}

func readUntilViolation(r io.Reader) (text string, hasViolation bool) {
	var read strings.Builder
	for lines := bufio.NewScanner(r); !hasViolation && lines.Scan(); {
		read.WriteString(lines.Text() + "\n")
		hasViolation = strings.Contains(lines.Text(), ": violation of ")
	}
	return read.String(), hasViolation
}
