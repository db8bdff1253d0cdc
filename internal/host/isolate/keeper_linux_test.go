package isolate

import (
	"strings"
	"syscall"
	"testing"

	"github.com/outboxtest/outboxtest/internal/host/isolate/inside"
)

func TestAMachineThatCannotIsolateIsToldItsOwnFix(t *testing.T) {
	for _, c := range []struct {
		failed               inside.Reply
		setting, value, want string
	}{
		{inside.FailedReply(inside.StepMount, syscall.EACCES), "kernel.apparmor_restrict_unprivileged_userns", "1", "sysctl -w kernel.apparmor_restrict_unprivileged_userns=0"},
		{inside.FailedReply(inside.StepUnshare, syscall.EPERM), "kernel.unprivileged_userns_clone", "0", "sysctl -w kernel.unprivileged_userns_clone=1"},
		{inside.FailedReply(inside.StepUnshare, syscall.ENOSPC), "user.max_user_namespaces", "0", "user.max_user_namespaces (now 0)"},
		{inside.FailedReply(inside.StepRedirect, syscall.ENOENT), "", "", "modprobe"},
		{inside.FailedReply(inside.StepUnshare, syscall.EPERM), "", "", "most containers do not"},
	} {
		err := cannotIsolateError(c.failed, func(name string) string { return map[string]string{c.setting: c.value}[name] })
		if !strings.Contains(err.Error(), c.want) {
			t.Errorf("the error is %q, want %q in it", err, c.want)
		}
	}
}
