package harness

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/outboxtest/outboxtest/internal/explain/report"
)

// Shard selects one part of a sweep's cells. Its field Of is the number of parts, and its field Index is the
// number of this part, starting at 1.
type Shard = report.Shard

// ParseShard parses a shard in the form I/N, such as 1/3, which [Shard.String] writes. It rejects a leading zero
// or a sign, so that each shard has only one spelling.
func ParseShard(text string) (Shard, error) {
	first, second, ok := strings.Cut(text, "/")
	index, err := strconv.Atoi(first)
	of, err2 := strconv.Atoi(second)
	if !ok || err != nil || err2 != nil {
		return Shard{}, fmt.Errorf("%q is not a shard: write I/N, such as 1/3 for the first of three", text)
	}
	s := Shard{Index: index, Of: of}
	if err := checkShard(s); err != nil {
		return s, err
	}
	if s.String() != text {
		return s, fmt.Errorf("%q is not a shard: write it %s", text, s)
	}
	return s, nil
}

func checkShard(s Shard) error {
	if s.Of > report.MaxShards {
		return fmt.Errorf("%s is not a shard: a run is split into at most %d", s, report.MaxShards)
	}
	if s.Of < 1 || s.Index < 1 || s.Index > s.Of {
		return fmt.Errorf("%s is not a shard: of %d shards the first is 1/%[2]d and the last %[2]d/%[2]d", s, max(1, s.Of))
	}
	return nil
}
