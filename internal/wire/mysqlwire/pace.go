package mysqlwire

import (
	"cmp"
	"encoding/binary"
	"hash/crc32"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// heartbeatPeriodPattern matches the variable with which a reader of the binary log asks for heartbeats, in nanoseconds.
var heartbeatPeriodPattern = regexp.MustCompile(`(?i)@(?:master|source)_heartbeat_period\s*:?=\s*(\d+)`)

func (c *Conversation) noteHeartbeatPeriod(sql string) {
	if !strings.Contains(sql, "@") {
		return
	}
	if m := heartbeatPeriodPattern.FindStringSubmatch(sql); m != nil {
		nanoseconds, _ := strconv.ParseInt(m[1], 10, 64) // too large a number gives the largest
		c.heartbeatPeriod = time.Duration(nanoseconds)
	}
}

// defaultWaitTimeout is how long MySQL and MariaDB keep an idle session that has set no timeout of its own.
const defaultWaitTimeout = 8 * time.Hour

var waitTimeoutPattern = regexp.MustCompile(`(?i)\b(?:(global|persist)(?:\s+|\.))?wait_timeout\s*:?=\s*(\w+)`)

// noteWaitTimeout ignores a global setting, which leaves this session's own timeout as it is.
func (c *Conversation) noteWaitTimeout(sql string) {
	if !strings.Contains(sql, "=") {
		return
	}
	if m := waitTimeoutPattern.FindStringSubmatch(sql); m != nil && m[1] == "" {
		c.waitTimeout = 0 // as after DEFAULT
		if seconds, err := strconv.ParseInt(m[2], 10, 32); err == nil {
			c.waitTimeout = time.Duration(seconds) * time.Second
		}
	}
}

// Pace implements [frame.Pacer]. Only a reader of the binary log that has asked for heartbeats minds a quiet server.
func (c *Conversation) Pace() frame.Pace {
	switch {
	case c.stream == nil:
		return frame.Pace{IdleTimeout: cmp.Or(c.waitTimeout, defaultWaitTimeout)}
	case c.heartbeatPeriod == 0:
		return frame.Pace{}
	case c.stream.isSemiSync: // its acknowledgements restart the sequence numbers
		return frame.Pace{WhyNoSkip: "reads the binary log semi-synchronously, and expects heartbeats"}
	case c.isContinuation[frame.FromServer] || c.rewriter.editor.BufferedLen() > 0 || c.stream.serverID == 0:
		return frame.Pace{MaxQuiet: c.heartbeatPeriod}
	}
	return frame.Pace{MaxQuiet: c.heartbeatPeriod, Heartbeat: c.stream.heartbeat()}
}

// heartbeat returns the packet that the server would send now. [Conversation.Rewrite] gives it its sequence number.
func (s *binlogStream) heartbeat() []byte {
	size := eventHeaderBytes + len(s.fileName)
	if s.hasChecksums {
		size += checksumBytes
	}
	event := []byte{0, 0, 0, 0, byte(heartbeatEvent)}
	for _, field := range []uint32{s.serverID, uint32(size), uint32(s.offset)} {
		event = binary.LittleEndian.AppendUint32(event, field)
	}
	event = append(append(event, 0, 0), s.fileName...)
	if s.hasChecksums {
		event = binary.LittleEndian.AppendUint32(event, crc32.ChecksumIEEE(event))
	}
	return encodePacket(0, append([]byte{okHeader}, event...))
}
