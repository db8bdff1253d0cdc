package postgres

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"path/filepath"
	"strconv"
)

// readArchive returns the SQL in a dump of the custom format. pg_restore connects to no server, so the statements pass the
// same checks as those of a plain dump. The caller calls stop.
func (p *Server) readArchive(ctx context.Context, archive io.Reader) (sql io.Reader, stop func()) {
	r, w := io.Pipe()
	done := make(chan struct{})
	go func() {
		defer close(done)
		w.CloseWithError(p.writeArchiveAsSQL(ctx, archive, w))
	}()
	return r, func() {
		_ = r.Close() // it never fails, and it ends pg_restore
		<-done
	}
}

func (p *Server) writeArchiveAsSQL(ctx context.Context, archive io.Reader, sql io.Writer) error {
	program := p.newestRestoreProgram(ctx)
	if program == "" {
		return errors.New("a dump in the custom format needs pg_restore, which is not installed")
	}
	var complaint bytes.Buffer
	cmd := exec.CommandContext(ctx, program, "--file=-", "--no-tablespaces")
	cmd.Env, cmd.Stdin, cmd.Stdout, cmd.Stderr = serverEnvironment(), archive, sql, &complaint
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("%s cannot read it (%w): %.300s", program, err, bytes.TrimSpace(complaint.Bytes()))
	}
	return nil
}

// newestRestoreProgram returns "" if there is none. A pg_restore cannot read the archives of later versions.
func (p *Server) newestRestoreProgram(ctx context.Context) (newest string) {
	programs, newestVersion := []string{"pg_restore"}, 0
	if c, isLocal := p.Managed.(*cluster); isLocal {
		programs = append(programs, filepath.Join(c.binaries.dir, "pg_restore"))
	}
	for _, place := range commonInstallDirs() {
		found, _ := filepath.Glob(filepath.Join(place, "pg_restore")) // the patterns are valid
		programs = append(programs, found...)
	}
	for _, program := range programs {
		output, _ := exec.CommandContext(ctx, program, "--version").Output() // one that does not run prints no version
		if match := versionPattern.FindSubmatch(output); match != nil {
			if version, _ := strconv.Atoi(string(match[2])); version >= newestVersion {
				newest, newestVersion = program, version
			}
		}
	}
	return newest
}
