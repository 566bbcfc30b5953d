package hollowcast

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"sync"

	"hollowcast/internal/lines"
)

// losses warns once of each field that the program reads and the producer no longer writes.
type losses struct {
	// lost has a version for each name, such as Item.price. The others are sets of names.
	lost, read, logged sync.Map
}

// replace takes a line `unwritten` of the agent.
func (l *losses) replace(line lines.Line) {
	var byType map[string][]string
	// A line without a list means that nothing is lost.
	_ = json.Unmarshal([]byte(line.Text(2)), &byType)
	l.lost.Clear()
	for _, names := range byType {
		for _, name := range names {
			l.lost.Store(name, line.Number(1))
			l.warn(name)
		}
	}
}

func (l *losses) warn(name string) {
	version, isLost := l.lost.Load(name)
	if _, isRead := l.read.Load(name); !isLost || !isRead {
		return
	}
	if _, isLogged := l.logged.LoadOrStore(name, true); !isLogged {
		slog.Warn(fmt.Sprintf("hollowcast: the producer of version %d no longer writes %s, so this program reads it as "+
			"null, 0 or another default; stop reading the field, or restore it in the producer", version, name))
	}
}

// watch returns the function to call when the program reads a field.
func (l *losses) watch(name string) func() {
	if l == nil {
		return nil
	}
	return sync.OnceFunc(func() {
		l.read.Store(name, true)
		l.warn(name)
	})
}

// noteRead notes that the program depends on the fields.
func noteRead(fields ...*slot) {
	for _, field := range fields {
		if field != nil && field.onRead != nil {
			field.onRead()
		}
	}
}
