package natsbroker

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"slices"
	"strconv"
	"time"

	"github.com/outboxtest/outboxtest/internal/servers/server"
)

// Client is a connection to a managed broker, as the server reports it.
type Client struct {
	// ID is the number that the server gave the client. It also appears in the server's INFO message.
	ID uint64
	// Name is the name that the client gave itself.
	Name string
	// Addr is the client's host:port.
	Addr string
	// IsFromHarness is true for the harness's own connections.
	IsFromHarness bool
}

// listConnectionsTimeout is the timeout for listing the server's connections. An earlier deadline of the context
// takes precedence.
const listConnectionsTimeout = 10 * time.Second

// connectionsPageSize is the number of connections in one reply.
const connectionsPageSize = 1024

// Connections lists the clients of all accounts on a managed broker. For an external server the error wraps
// server.ErrUnknown, because only its operators may see that list.
func (n *NATS) Connections(ctx context.Context) ([]Client, error) {
	if !n.IsManaged() {
		return nil, fmt.Errorf("list the connections of the broker at %s: %w", n.Addr(), server.ErrUnknown)
	}
	_, _, system := n.currentConnections()
	ctx, cancel := context.WithTimeout(ctx, listConnectionsTimeout)
	defer cancel()
	var all []Client
	for {
		request := fmt.Appendf(nil, `{"limit":%d,"offset":%d}`, connectionsPageSize, len(all))
		// The system account's monitoring service gives the same answer as the HTTP endpoint /connz.
		reply, err := system.RequestWithContext(ctx, "$SYS.REQ.SERVER.PING.CONNZ", request)
		if err != nil {
			return nil, fmt.Errorf("list the connections of the broker: %w", err)
		}
		page, total, err := parseConnections(reply.Data)
		if err != nil {
			return nil, fmt.Errorf("list the connections of the broker: %w", err)
		}
		all = append(all, page...)
		if len(page) == 0 || len(all) >= total {
			return all, nil
		}
	}
}

func parseConnections(data []byte) (page []Client, total int, err error) {
	var answer struct {
		Data struct {
			Total       int `json:"total"`
			Connections []struct {
				CID  uint64 `json:"cid"`
				IP   string `json:"ip"`
				Port int    `json:"port"`
				Name string `json:"name"`
			} `json:"connections"`
		} `json:"data"`
		Error *struct {
			Description string `json:"description"`
		} `json:"error"`
	}
	if err := json.Unmarshal(data, &answer); err != nil {
		return nil, 0, fmt.Errorf("read the answer: %w", err)
	}
	if answer.Error != nil {
		return nil, 0, fmt.Errorf("the broker says: %s", answer.Error.Description)
	}
	for _, c := range answer.Data.Connections {
		page = append(page, Client{
			ID: c.CID, Name: c.Name, Addr: net.JoinHostPort(c.IP, strconv.Itoa(c.Port)),
			IsFromHarness: c.Name == server.ClientName,
		})
	}
	return page, answer.Data.Total, nil
}

// UnproxiedConnections implements [broker.Broker] by comparing the server's client ids with those that the proxies
// have seen.
func (n *NATS) UnproxiedConnections(ctx context.Context, proxiedIDs []uint64) ([]string, error) {
	clients, err := n.Connections(ctx)
	if err != nil {
		return nil, err
	}
	var list []string
	for _, c := range clients {
		if !c.IsFromHarness && !slices.Contains(proxiedIDs, c.ID) {
			list = append(list, fmt.Sprintf("a connection to the broker by %q", c.Name))
		}
	}
	return list, nil
}
