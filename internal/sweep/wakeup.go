package sweep

import "sync"

// wakeUp tells any number of waiters that something has changed. The zero value is ready for use.
type wakeUp struct {
	mu      sync.Mutex
	changed chan struct{}
}

// next returns a channel that the next change closes. Call it before looking at the state, so that no change is missed.
func (w *wakeUp) next() <-chan struct{} {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.changed == nil {
		w.changed = make(chan struct{})
	}
	return w.changed
}

func (w *wakeUp) notify() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.changed != nil {
		close(w.changed)
		w.changed = nil
	}
}
