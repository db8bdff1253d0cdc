package natsbroker

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"slices"
	"strconv"
	"time"

	"github.com/outboxtest/outboxtest/internal/stack/server"
)

// Client is a connection to an own broker, as the server sees it.
type Client struct {
	// ID is the number that the server gave the client, in its INFO too.
	ID uint64
	// Name is what the client calls itself.
	Name string
	// Addr is the client's host:port.
	Addr string
	// Ours is set for the harness's own connections.
	Ours bool
}

// connectionsPatience bounds the question when the context does not.
const connectionsPatience = 10 * time.Second

// connectionsPage is how many connections are asked for at once.
const connectionsPage = 1024

// Connections lists the clients of an own broker, all accounts together. The
// error is server.ErrUnknown for a server given by URL: its list is for its operators.
func (n *NATS) Connections(ctx context.Context) ([]Client, error) {
	if !n.Own() {
		return nil, fmt.Errorf("list the connections of the broker at %s: %w", n.Addr(), server.ErrUnknown)
	}
	_, _, system := n.links()
	ctx, cancel := context.WithTimeout(ctx, connectionsPatience)
	defer cancel()
	var all []Client
	for {
		request := fmt.Appendf(nil, `{"limit":%d,"offset":%d}`, connectionsPage, len(all))
		// The monitoring service of the system account; the answer is that of
		// the endpoint /connz.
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
			Ours: c.Name == server.Application,
		})
	}
	return page, answer.Data.Total, nil
}

// Strangers are the clients whose server's id is not among the carried ones.
func (n *NATS) Strangers(ctx context.Context, carried []uint64) ([]string, error) {
	clients, err := n.Connections(ctx)
	if err != nil {
		return nil, err
	}
	var list []string
	for _, c := range clients {
		if !c.Ours && !slices.Contains(carried, c.ID) {
			list = append(list, fmt.Sprintf("a connection to the broker by %q", c.Name))
		}
	}
	return list, nil
}
