package engine

import (
	"context"
	"fmt"

	"github.com/moby/moby/client"
)

// Network is a network of the run. Its containers reach each other by Spec.Name.
type Network struct {
	// Name is the network's name in the engine.
	Name string
	// Gateway is this machine's address in the network. Containers can reach a program that listens there. If the
	// engine runs in a virtual machine (Docker Desktop), the address belongs to that virtual machine, and the
	// harness cannot listen on it.
	Gateway string

	engine *Engine
	id     string
}

// Network creates a network.
func (e *Engine) Network(ctx context.Context) (*Network, error) {
	n := &Network{engine: e, Name: e.uniqueName("network")}
	created, err := e.client.NetworkCreate(ctx, n.Name, client.NetworkCreateOptions{Driver: "bridge", Labels: e.labels()})
	if err != nil {
		return nil, fmt.Errorf("make the network %s: %w", n.Name, err)
	}
	n.id = created.ID
	response, err := e.client.NetworkInspect(ctx, n.id, client.NetworkInspectOptions{})
	if err != nil {
		return nil, fmt.Errorf("look at the network %s: %w", n.Name, err)
	}
	for _, part := range response.Network.IPAM.Config {
		if part.Gateway.Is4() {
			n.Gateway = part.Gateway.String()
		}
	}
	if n.Gateway == "" {
		return nil, fmt.Errorf("the network %s has no gateway", n.Name)
	}
	return n, nil
}

// Remove removes the network, whose containers must be gone. It is safe to call Remove again.
func (n *Network) Remove() error {
	ctx, cancel := requestContext()
	defer cancel()
	return n.engine.remove(ctx, resource{kind: kindNetwork, id: n.id, name: n.Name})
}

// uniqueName returns a name that nothing else has in this engine.
func (e *Engine) uniqueName(what string) string {
	return fmt.Sprintf("outboxtest-%s-%d-%s", e.options.Run, e.serial.Add(1), what)
}

// IP returns the container's address in its network, or in the engine's default network. The address can change
// with each start, and a container that has exited has none.
func (c *Container) IP(ctx context.Context) (string, error) {
	response, err := c.engine.client.ContainerInspect(ctx, c.id, client.ContainerInspectOptions{})
	if err != nil {
		return "", fmt.Errorf("ask for the address of the container of %s: %w", c.spec.Name, err)
	}
	if response.Container.NetworkSettings != nil {
		for _, n := range response.Container.NetworkSettings.Networks {
			if n.IPAddress.IsValid() {
				return n.IPAddress.String(), nil
			}
		}
	}
	return "", fmt.Errorf("the container of %s has no address: it has ended", c.spec.Name)
}
