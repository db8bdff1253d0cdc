package postgres

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/internal/spec/databases"
)

// TransactionTimeout implements [database.TransactionEnder].
func (p *Server) TransactionTimeout(ctx context.Context) (time.Duration, error) {
	var assignments []string
	if err := p.monitorConn.scanRow(ctx, "SELECT array(SELECT unnest(setconfig) FROM pg_db_role_setting)", nil, &assignments); err != nil {
		return 0, fmt.Errorf("read the settings of the databases and roles: %w", err)
	}
	if c, isLocal := p.Managed.(*cluster); isLocal { // the harness's own session has other values
		assignments = append(assignments, settingFlags(map[string]string{}, c.Settings)...)
	}
	return databases.LongestTransactionTimeout([]byte(strings.Join(assignments, "\n"))), nil
}
