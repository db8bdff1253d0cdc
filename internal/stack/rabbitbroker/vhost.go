package rabbitbroker

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
)

// vhost is a virtual host that the harness created, with its ledger.
type vhost struct {
	name     string
	r        *RabbitMQ
	observer *observer
	release  func()      // cancels the guard's task to drop it
	used     atomic.Bool // a stream uses it
}

// pendingVhost is a virtual host that is being created.
type making struct {
	done  chan struct{} // closed when the other fields are set
	vhost *vhost
	err   error
}

// prepareSpare creates the next virtual host in the background. Creating one takes a fifth of a second, and a
// trial takes only a tenth.
func (r *RabbitMQ) prepare() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.closed || r.spare != nil {
		return
	}
	m := &making{done: make(chan struct{})}
	r.spare = m
	r.work.Go(func() {
		defer close(m.done)
		m.vhost, m.err = r.newVhost(r.ctx)
	})
}

// goBackground starts work that Close waits for. It returns false if Close has already been called.
func (r *RabbitMQ) background(do func(context.Context)) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.closed {
		r.work.Go(func() { do(r.ctx) })
	}
	return !r.closed
}

// takeVhost returns the spare virtual host. If preparing that one failed, as it does while the server is down,
// takeVhost creates a new one.
func (r *RabbitMQ) vhost(ctx context.Context) (*vhost, error) {
	r.mu.Lock()
	m, closed := r.spare, r.closed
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
		mine := r.spare == m
		if mine {
			r.spare = nil
		}
		r.mu.Unlock()
		if mine && m.err == nil {
			// The server may have been restarted since the spare was created.
			if err := m.vhost.observer.ensure(ctx); err != nil {
				return nil, errors.Join(err, m.vhost.drop(ctx))
			}
			m.vhost.observer.ledger.reset()
			return m.vhost, nil
		}
	}
	return r.newVhost(ctx)
}

func (r *RabbitMQ) newVhost(ctx context.Context) (*vhost, error) {
	name, release, err := r.ReserveStream(r.undoURL())
	if err != nil {
		return nil, err
	}
	v := &vhost{name: name, r: r, release: release}
	v.observer = newObserver(v)
	// Register the virtual host before creating it, so that a server that restarts meanwhile traces it too.
	v.remember()
	err = r.api.makeVhost(ctx, v.name)
	if err == nil {
		err = v.observer.ensure(ctx)
	}
	if err != nil {
		// If this drop fails, the remains go with the managed server or the guard removes them.
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), closePatience)
		defer cancel()
		_ = v.drop(ctx)
		v.forget()
		return nil, fmt.Errorf("make the virtual host %s: %w", v.name, err)
	}
	return v, nil
}

// drop removes the virtual host. A second call does nothing. On a managed server the removal runs in the
// background, because it takes as long as a trial and any remains go with the server.
func (v *vhost) drop(ctx context.Context) error {
	if !v.forget() {
		return nil
	}
	if v.r.Own() {
		going := v.r.background(func(ctx context.Context) {
			v.observer.close()
			if err := v.r.api.dropVhost(ctx, v.name); err != nil {
				v.r.Options.Log.Debug("a virtual host is left until the broker ends", "vhost", v.name, "err", err)
			}
		})
		if !going {
			v.observer.close()
		}
		return nil
	}
	v.observer.close()
	if err := v.r.api.dropVhost(ctx, v.name); err != nil {
		v.remember() // allows another attempt; otherwise the guard drops it
		return fmt.Errorf("drop the virtual host %s: %w", v.name, err)
	}
	v.release()
	return nil
}

func (v *vhost) remember() {
	v.r.mu.Lock()
	defer v.r.mu.Unlock()
	v.r.vhosts[v.name] = v
}

// unregister reports whether the virtual host was registered.
func (v *vhost) forget() bool {
	v.r.mu.Lock()
	defer v.r.mu.Unlock()
	_, known := v.r.vhosts[v.name]
	delete(v.r.vhosts, v.name)
	return known
}
