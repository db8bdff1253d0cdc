package main

import (
	"net/url"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/host/outer"
)

const pullMissing = "missing"

// nextCommand returns a command for the user to run next. It keeps the flags that have chosen the database, without a password.
func (f *serverFlags) nextCommand(words ...string) string {
	o := f.unvalidatedOptions
	if u, err := url.Parse(o.Database); err == nil && strings.Contains(o.Database, "://") {
		if _, hasPassword := u.User.Password(); hasPassword {
			u.User = url.UserPassword(u.User.Username(), "PASSWORD")
		}
		o.Database = u.String()
	}
	for _, flag := range [][2]string{
		{"--database", o.Database}, {"--database-bin", o.DatabaseBin}, {"--database-image", o.DatabaseImage},
		{"--registry", o.Registry}, {"--pull", o.Pull}, {"--" + outerFlag, outer.ChosenImage()},
	} {
		if !slices.Contains([]string{"", serverSourceAuto, pullMissing}, flag[1]) {
			words = append(words, flag[:]...)
		}
	}
	return report.ShellCommand(words...)
}
