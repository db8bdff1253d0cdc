package pgbouncer

import (
	"context"
	"fmt"
	"strconv"
	"time"
)

// consoleTimeout limits one question to the pooler's console.
const consoleTimeout = 30 * time.Second

// ClientByBackend returns the process id of each of the pooler's backends, with the name of the client that it works
// for at the moment. The name is empty for a backend that waits in the pool. The proxies cannot know these ids,
// because the pooler gives its clients invented ones.
func (p *Pooler) ClientByBackend(ctx context.Context) (map[uint64]string, error) {
	tables, err := p.show(ctx, "SERVERS", "CLIENTS")
	if err != nil {
		return nil, fmt.Errorf("ask PgBouncer for its connections: %w", err)
	}
	clientByServer := map[string]string{}
	for _, client := range tables[1] {
		clientByServer[client["link"]] = client["user"]
	}
	clients := map[uint64]string{}
	for _, server := range tables[0] {
		if pid, err := strconv.ParseUint(server["remote_pid"], 10, 32); err == nil && pid != 0 {
			clients[pid] = clientByServer[server["ptr"]]
		}
	}
	return clients, nil
}

// consoleRow is a row that the console prints, by the names of its columns.
type consoleRow map[string]string

// show returns the rows of one SHOW command for each subject.
func (p *Pooler) show(ctx context.Context, subjects ...string) ([][]consoleRow, error) {
	ctx, cancel := context.WithTimeout(ctx, consoleTimeout)
	defer cancel()
	conn, err := p.connect(ctx, "pgbouncer")
	if err != nil {
		return nil, err
	}
	defer func() { _ = conn.Close(ctx) }()
	tables := make([][]consoleRow, len(subjects))
	for i, subject := range subjects {
		results, err := conn.Exec(ctx, "SHOW "+subject).ReadAll()
		if err != nil {
			return nil, err
		}
		for _, result := range results {
			for _, values := range result.Rows {
				row := consoleRow{}
				for column, field := range result.FieldDescriptions {
					row[field.Name] = string(values[column])
				}
				tables[i] = append(tables[i], row)
			}
		}
	}
	return tables, nil
}
