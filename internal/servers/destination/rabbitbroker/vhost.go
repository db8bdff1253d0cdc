package rabbitbroker

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
)

// vhost is a virtual host that the harness created, with its ledger.
type vhost struct {
	name          string
	broker        *RabbitMQ
	observer      *observer
	cancelCleanup func()      // tells the guard process that the virtual host is gone
	isInUse       atomic.Bool // a stream uses this virtual host
}

// pendingVhost is a virtual host that is being created.
type pendingVhost struct {
	done  chan struct{} // closed when the other fields are set
	vhost *vhost
	err   error
}

// prepareSpareVhost creates the virtual host for the next trial in the background. Creating a virtual host takes
// 0.2 s, while a whole trial takes only 0.1 s.
func (r *RabbitMQ) prepareSpareVhost() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.isClosed || r.spareVhost != nil {
		return
	}
	m := &pendingVhost{done: make(chan struct{})}
	r.spareVhost = m
	r.backgroundWork.Go(func() {
		defer close(m.done)
		m.vhost, m.err = r.newVhost(r.backgroundCtx)
	})
}

// runInBackground starts a goroutine that Close waits for. It returns false if Close has already been called.
func (r *RabbitMQ) runInBackground(do func(context.Context)) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.isClosed {
		r.backgroundWork.Go(func() { do(r.backgroundCtx) })
	}
	return !r.isClosed
}

// takeSpareVhost returns the virtual host that was prepared in advance. If the preparation failed, for example because
// the server was down, a new virtual host is created.
func (r *RabbitMQ) takeSpareVhost(ctx context.Context) (*vhost, error) {
	r.mu.Lock()
	m, closed := r.spareVhost, r.isClosed
	r.mu.Unlock()
	if closed {
		return nil, errors.New("the stack is closed")
	}
	if m != nil {
		select {
		case <-m.done:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
		r.mu.Lock()
		mine := r.spareVhost == m
		if mine {
			r.spareVhost = nil
		}
		r.mu.Unlock()
		if mine && m.err == nil {
			// The server may have been restarted since the spare was created, or another client's request may have ended its tracing.
			if err := m.vhost.observer.awaitPendingTraces(ctx); err != nil {
				return nil, errors.Join(err, m.vhost.drop(ctx))
			}
			m.vhost.observer.ledger.reset()
			return m.vhost, nil
		}
	}
	return r.newVhost(ctx)
}

func (r *RabbitMQ) newVhost(ctx context.Context) (*vhost, error) {
	name, release, err := r.ReserveStreamName(r.cleanupURL())
	if err != nil {
		return nil, err
	}
	v := &vhost{name: name, broker: r, cancelCleanup: release}
	v.observer = newObserver(v)
	// Register the virtual host before creating it, so that a server that restarts meanwhile traces it too.
	v.register()
	err = r.api.createVhost(ctx, v.name)
	if err == nil {
		err = v.observer.ensureConnected(ctx)
	}
	if err != nil {
		// Ignore an error here. A managed server's data is deleted later anyway, and the guard process cleans up
		// an external server.
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), closeTimeout)
		defer cancel()
		_ = v.drop(ctx)
		v.unregister()
		return nil, fmt.Errorf("make the virtual host %s: %w", v.name, err)
	}
	return v, nil
}

// drop removes the virtual host. A second call does nothing. If the harness started the server, the removal runs
// in the background, because removing a virtual host takes as long as a whole trial. A failed background removal
// does not matter, because the server's data is deleted later.
func (v *vhost) drop(ctx context.Context) error {
	if !v.unregister() {
		return nil
	}
	if v.broker.IsManaged() {
		started := v.broker.runInBackground(func(ctx context.Context) {
			v.observer.close()
			if err := v.broker.api.dropVhost(ctx, v.name); err != nil {
				v.broker.Options.Log.Debug("a virtual host is left until the broker ends", "vhost", v.name, "err", err)
			}
		})
		if !started {
			v.observer.close()
		}
		return nil
	}
	v.observer.close()
	if err := v.broker.api.dropVhost(ctx, v.name); err != nil {
		v.register() // allows another attempt; otherwise the guard process drops the virtual host
		return fmt.Errorf("drop the virtual host %s: %w", v.name, err)
	}
	v.cancelCleanup()
	return nil
}

func (v *vhost) register() {
	v.broker.mu.Lock()
	defer v.broker.mu.Unlock()
	v.broker.vhostByName[v.name] = v
}

// unregister removes the virtual host from the broker's list, and reports whether it was in that list.
func (v *vhost) unregister() bool {
	v.broker.mu.Lock()
	defer v.broker.mu.Unlock()
	_, known := v.broker.vhostByName[v.name]
	delete(v.broker.vhostByName, v.name)
	return known
}
