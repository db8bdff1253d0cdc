//go:build whole

package clock

import (
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"
)

func TestBunFollowsTheClock(t *testing.T) {
	dir := t.TempDir()
	if output, err := exec.CommandContext(t.Context(), "npm", "install", "--prefix", dir, "--no-audit", "--no-fund", "bun@1.5").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, output)
	}
	c, bun := newClock(t), filepath.Join(dir, "node_modules", ".bin", "bun")
	for _, wait := range []string{
		"await new Promise(done => setTimeout(done, HOUR))",
		"Bun.serve({hostname: '127.0.0.1', port: 0, fetch() {}}); await Bun.sleep(HOUR)",
		"Bun.sleepSync(HOUR)",
		"Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, HOUR)",
	} {
		script := "const HOUR = 3600e3, begin = Date.now(); " + wait + "; console.log(String(Date.now() - begin)); process.exit()"
		output := runOnClock(t, c, 10*time.Second, bun, "-e", script)
		if passed, err := strconv.ParseInt(strings.TrimSpace(output), 10, 64); err != nil || passed < time.Hour.Milliseconds() || c.RealTimer() != "" {
			t.Errorf("%s printed %q, and used the timer %q", wait, output, c.RealTimer())
		}
	}
}
