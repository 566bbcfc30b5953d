package hollowcast

import (
	"fmt"
	"log/slog"
	"sync"
)

// mostMisuses bounds the warnings of a consumer, since the names of indexes may come from requests.
const mostMisuses = 100

// Strict makes a misused [Index] panic with an [ErrInvalid]. Without it, the index finds nothing, and each kind of
// misuse is logged once.
//
// It is a misuse to ask for an index that is not declared, to ask one that is not sorted for an order, and to pass too
// many values, too few for an index that is not sorted, or a value of a type that its field cannot have.
func Strict() Option { return func(all *options) { all.misuses.isStrict = true } }

// misuses reports the mistakes with the indexes of a consumer.
type misuses struct {
	isStrict bool
	mutex    sync.Mutex
	logged   map[string]bool
}

func (m *misuses) report(index, problem string) {
	if m == nil {
		return
	}
	text := fmt.Sprintf("hollowcast: the index %q %s", index, problem)
	if m.isStrict {
		panic(&failure{ErrInvalid, text})
	}
	m.logOnce(text + ", so it finds nothing")
}

func (m *misuses) logOnce(text string) {
	if m == nil {
		return
	}
	m.mutex.Lock()
	isNew := !m.logged[text] && len(m.logged) < mostMisuses
	if isNew {
		m.logged[text] = true
	}
	m.mutex.Unlock()
	if isNew {
		slog.Warn(text)
	}
}
