package connector

import (
	"hash/crc32"
	"maps"
	"strconv"

	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
)

const (
	historyPrefix = "schema.history.internal"
	// A server drops a replica when another one connects with the same id. So each trial has an id of its own, above those
	// that people choose, and below those with which the harness reads the log.
	firstServerID, serverIDCount = 3_000_000_000, 1_000_000_000
)

// productionOnlyKey matches the settings that choose another driver, another store for the tables' definitions, or the
// transactions of certain servers.
var productionOnlyKey = lazyregexp.New(`^database\.(protocol|jdbc\.driver|exclude\.list)$|^gtid\.source\.(in|ex)cludes$|^schema\.history\.internal($|\.(file|redis|jdbc|s3|azure|rocketmq)\.)`)

// pointAtBinaryLog finishes [Connector.PointedAt] for the connectors of MySQL and MariaDB. The class follows the server, so
// that a target for one of the two can be tried on the other.
func pointAtBinaryLog(settings map[string]string, s Servers) {
	renameDatabase(settings, s.Database)
	maps.DeleteFunc(settings, func(key, _ string) bool { return productionOnlyKey.MatchString(key) })
	maps.Copy(settings, map[string]string{
		classKey: ClassFor(s.Kind), "database.ssl.mode": "disabled",
		"database.server.id": strconv.FormatUint(uint64(firstServerID+crc32.ChecksumIEEE([]byte(s.Database))%serverIDCount), 10),
		// Two underscores mark a topic as internal, so its records are no events.
		historyPrefix + ".kafka.topic": "__schema-history", historyPrefix + ".kafka.bootstrap.servers": s.KafkaAddr,
		// The harness has other databases on the server, and changes tables for some faults. Neither is the target's work.
		historyPrefix + ".store.only.captured.databases.ddl": "true", "include.schema.changes": "false",
		// Without TLS, the driver needs the server's key for the first login after a restart of the server.
		"driver.allowPublicKeyRetrieval": "true",
	})
	if s.Kind == databases.MariaDB {
		settings["database.ssl.mode"] = "disable"
	}
	shortenKeepAlive(settings)
}

// shortenKeepAlive makes the connector reconnect while a trial still waits. The connector replaces a closed connection only
// in its keepalive check, which takes up to two minutes by default, so a healthy connector would seem to have stalled.
func shortenKeepAlive(settings map[string]string) {
	const intervalKey, attemptsKey = "connect.keep.alive.interval.ms", "connect.keep.alive.max.reconnect.attempts"
	const defaultMillis, trialMillis = 60_000, 5_000
	millis, err := strconv.Atoi(settings[intervalKey])
	if err != nil {
		millis = defaultMillis
	}
	if millis <= trialMillis {
		return
	}
	settings[intervalKey] = strconv.Itoa(trialMillis)
	// The connector must not give up sooner than in production.
	if attempts, err := strconv.Atoi(settings[attemptsKey]); err == nil && attempts > 0 {
		settings[attemptsKey] = strconv.Itoa(attempts * ((millis + trialMillis - 1) / trialMillis))
	}
}
