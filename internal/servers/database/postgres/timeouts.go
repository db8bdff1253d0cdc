package postgres

import (
	"context"
	"fmt"
	"strconv"
	"time"

	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
)

var transactionTimeoutPattern = lazyregexp.New(`(?i)^(?:idle_in_transaction_session|transaction)_timeout=\s*([\d.]+)\s*([a-z]*)`)

// TransactionTimeout implements [database.TransactionEnder].
func (p *Server) TransactionTimeout(ctx context.Context) (time.Duration, error) {
	var assignments []string
	if err := p.monitorConn.scanRow(ctx, "SELECT array(SELECT unnest(setconfig) FROM pg_db_role_setting)", nil, &assignments); err != nil {
		return 0, fmt.Errorf("read the settings of the databases and roles: %w", err)
	}
	if c, isLocal := p.Managed.(*cluster); isLocal { // the harness's own session has other values
		assignments = append(assignments, settingFlags(map[string]string{}, c.Settings)...)
	}
	return longestTransactionTimeout(assignments), nil
}

// longestTransactionTimeout takes settings as NAME=value.
func longestTransactionTimeout(assignments []string) (longest time.Duration) {
	units := map[string]time.Duration{"us": time.Microsecond, "": time.Millisecond, "ms": time.Millisecond, "s": time.Second, "min": time.Minute, "h": time.Hour, "d": 24 * time.Hour}
	for _, assignment := range assignments {
		if match := transactionTimeoutPattern.FindStringSubmatch(assignment); match != nil {
			count, _ := strconv.ParseFloat(match[1], 64) // the server has accepted the value
			longest = max(longest, time.Duration(count*float64(units[match[2]])))
		}
	}
	return longest
}
