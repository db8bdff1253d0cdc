package mysqlwire

import (
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

func TestThePaceFollowsTheSessionsWaitTimeout(t *testing.T) {
	for sql, want := range map[string]time.Duration{
		"SET SESSION wait_timeout = 2":                  2 * time.Second,
		"SET autocommit=0, @@session.WAIT_TIMEOUT=600":  10 * time.Minute,
		"SET wait_timeout = DEFAULT":                    8 * time.Hour,
		"SET GLOBAL wait_timeout = 2":                   time.Minute,
		"SET @@global.wait_timeout = 2":                 time.Minute,
		"SET innodb_lock_wait_timeout = 2":              time.Minute,
		"UPDATE jobs SET wait_timeout = 2 WHERE id = 1": time.Minute,
	} {
		c := New()
		c.handshake.hasLogin = true
		for _, query := range []string{"SET wait_timeout = 60", sql} {
			if _, err := c.Read(frame.FromClient, encodePacket(0, append([]byte{byte(queryCommand)}, query...))); err != nil {
				t.Fatal(err)
			}
		}
		if got := c.Pace().IdleTimeout; got != want {
			t.Errorf("after %s the timeout is %v, want %v", sql, got, want)
		}
	}
}
