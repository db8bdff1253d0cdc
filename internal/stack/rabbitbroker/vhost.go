package rabbitbroker

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
)

// vhost is a virtual host of ours, with its ledger.
type vhost struct {
	name     string
	r        *RabbitMQ
	observer *observer
	release  func()      // takes back the guard's order to drop it
	used     atomic.Bool // by a stream
}

// making is a virtual host that is being made.
type making struct {
	done  chan struct{} // closed when the rest is true
	vhost *vhost
	err   error
}

// prepare makes a virtual host ahead, in the background: it takes a fifth of a
// second where a trial takes a tenth.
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

// background does something that Close waits for. It returns false when that has
// been called.
func (r *RabbitMQ) background(do func(context.Context)) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.closed {
		r.work.Go(func() { do(r.ctx) })
	}
	return !r.closed
}

// vhost returns the virtual host that was made ahead, or makes one when that has
// failed, as it does while the server is down.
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
			// The server may have been restarted since.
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
	// Before it is there: a server that is restarted meanwhile traces it too.
	v.remember()
	err = r.api.makeVhost(ctx, v.name)
	if err == nil {
		err = v.observer.ensure(ctx)
	}
	if err != nil {
		// What is left of it goes with the own server, or by the guard.
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), closePatience)
		defer cancel()
		_ = v.drop(ctx)
		v.forget()
		return nil, fmt.Errorf("make the virtual host %s: %w", v.name, err)
	}
	return v, nil
}

// drop removes the virtual host. Calling it again does nothing. On an own server
// that goes on in the background: it takes as long as a trial, and whatever is left
// goes with the server.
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
		v.remember() // for another try; else the guard does it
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

// forget says whether it was known.
func (v *vhost) forget() bool {
	v.r.mu.Lock()
	defer v.r.mu.Unlock()
	_, known := v.r.vhosts[v.name]
	delete(v.r.vhosts, v.name)
	return known
}
