package isolate

import (
	"strings"
	"syscall"
	"testing"
)

func TestAMachineThatCannotIsolateIsToldItsOwnFix(t *testing.T) {
	for _, c := range []struct {
		failed               reply
		setting, value, want string
	}{
		{failedReply(stepMount, syscall.EACCES), "kernel.apparmor_restrict_unprivileged_userns", "1", "sysctl -w kernel.apparmor_restrict_unprivileged_userns=0"},
		{failedReply(stepUnshare, syscall.EPERM), "kernel.unprivileged_userns_clone", "0", "sysctl -w kernel.unprivileged_userns_clone=1"},
		{failedReply(stepUnshare, syscall.ENOSPC), "user.max_user_namespaces", "0", "user.max_user_namespaces (now 0)"},
		{failedReply(stepRedirect, syscall.ENOENT), "", "", "modprobe"},
		{failedReply(stepUnshare, syscall.EPERM), "", "", "most containers do not"},
	} {
		err := cannotIsolateError(c.failed, func(name string) string { return map[string]string{c.setting: c.value}[name] })
		if !strings.Contains(err.Error(), c.want) {
			t.Errorf("the error is %q, want %q in it", err, c.want)
		}
	}
}
