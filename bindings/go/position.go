package hollowcast

import (
	"context"
	"strconv"
	"sync"
	"time"

	"hollowcast/internal/lines"
)

const (
	defaultWait = time.Minute
	// agentPatience is how much longer than its limit a wait may take.
	agentPatience = 5 * time.Second
)

// WaitForPosition returns a state that contains a write to the source of the dataset, as soon as there is one.
//
// The position is an LSN of PostgreSQL, such as "0/16B3748", or a token of the key-value store. Any other text, or a
// dataset with another source, is [ErrInvalid]. A pin or a stopped rollout before the write is [ErrConflict]. If ctx
// has no deadline, the wait ends with [ErrUnavailable] after a minute.
func (c *Consumer) WaitForPosition(ctx context.Context, position string) (*State, error) {
	limit := defaultWait
	if deadline, ok := ctx.Deadline(); ok {
		// The error of ctx comes first.
		limit = max(time.Until(deadline), 0) + time.Second
	}
	connection := c.current()
	id, result := connection.waits.begin()
	defer connection.waits.take(id)
	connection.send(lines.Format("await", id, shortened(position), strconv.FormatInt(limit.Milliseconds(), 10)))
	select {
	case err := <-result:
		if err == nil {
			return c.State(), nil
		} else if c.isClosing() {
			return nil, ErrClosed
		}
		return nil, err
	case <-ctx.Done():
		return nil, ctx.Err()
	case <-time.After(limit + agentPatience):
		return nil, &failure{ErrUnavailable, "the agent does not answer the wait for a position"}
	}
}

// waits are the lines "await" of a conversation that have no result yet.
type waits struct {
	mutex   sync.Mutex
	count   uint64
	results map[string]chan<- error
	isOver  bool
}

func (w *waits) begin() (string, <-chan error) {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	w.count++
	id, result := strconv.FormatUint(w.count, 10), make(chan error, 1)
	if w.results == nil {
		w.results = map[string]chan<- error{}
	}
	if w.isOver {
		result <- errAgentLost
	} else {
		w.results[id] = result
	}
	return id, result
}

// take forgets a wait. It returns nil if that has ended before.
func (w *waits) take(id string) chan<- error {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	result := w.results[id]
	delete(w.results, id)
	return result
}

// finish passes a line "awaited" to its wait.
func (w *waits) finish(line lines.Line) {
	var err error
	if line.Word(2) != "done" {
		err = &failure{kinds[line.Word(3)], line.Text(4)}
	}
	if result := w.take(line.Word(1)); result != nil {
		result <- err
	}
}

// close fails all waits, also later ones.
func (w *waits) close() {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	for _, result := range w.results {
		result <- errAgentLost
	}
	w.results, w.isOver = nil, true
}
