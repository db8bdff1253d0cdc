package engine

import (
	"context"
	"fmt"

	"github.com/moby/moby/client"
)

// Network is a container network that the run has created. The containers in the network reach each other with
// Spec.Name as the host name.
type Network struct {
	// Name is the network's name in the engine.
	Name string
	// GatewayIP is this machine's IP address in the network. Containers can reach a program that listens on this
	// address. If the engine runs in a virtual machine, as with Docker Desktop, the address belongs to that
	// virtual machine. The harness then cannot listen on the address.
	GatewayIP string

	engine *Engine
	id     string
}

// CreateNetwork creates a bridge network for the run's containers.
func (e *Engine) CreateNetwork(ctx context.Context) (*Network, error) {
	n := &Network{engine: e, Name: e.uniqueName("network")}
	created, err := e.client.NetworkCreate(ctx, n.Name, client.NetworkCreateOptions{Driver: "bridge", Labels: e.resourceLabels()})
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
			n.GatewayIP = part.Gateway.String()
		}
	}
	if n.GatewayIP == "" {
		return nil, fmt.Errorf("the network %s has no gateway", n.Name)
	}
	return n, nil
}

// Remove removes the network. All containers in the network must have been removed first. It is safe to call
// Remove again.
func (n *Network) Remove() error {
	ctx, cancel := requestContext()
	defer cancel()
	return n.engine.remove(ctx, resource{kind: kindNetwork, id: n.id, name: n.Name})
}

// uniqueName returns a name that no other container, network or image in this engine has.
func (e *Engine) uniqueName(what string) string {
	return fmt.Sprintf("outboxtest-%s-%d-%s", e.options.RunID, e.uniqueNameCounter.Add(1), what)
}

// IP returns the container's IP address in Spec.Network, or in the engine's default network if Spec.Network is
// nil. The address can change with each start. A container that has exited has no address.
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
