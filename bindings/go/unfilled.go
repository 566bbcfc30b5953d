package hollowcast

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"

	"hollowcast/internal/lines"
)

// FieldNames is a sorted list of names such as Item.price. Unlike a slice, it can be compared with ==.
// In JSON, it is an array.
type FieldNames struct {
	// joined has a NUL between the names, which no name contains.
	joined string
}

// List returns the names.
func (n FieldNames) List() []string {
	if n.joined == "" {
		return []string{}
	}
	return strings.Split(n.joined, "\x00")
}

// String returns the names with commas between them.
func (n FieldNames) String() string { return strings.Join(n.List(), ", ") }

// MarshalJSON writes an array.
func (n FieldNames) MarshalJSON() ([]byte, error) { return json.Marshal(n.List()) }

// UnmarshalJSON reads an array.
func (n *FieldNames) UnmarshalJSON(text []byte) error {
	var names []string
	err := json.Unmarshal(text, &names)
	n.joined = strings.Join(names, "\x00")
	return err
}

// fieldWatch tells the agent which fields the program names, and logs those of them that a version does not fill.
//
// The agent decides which these are. The watch compares names itself only when a name is new, so that the warning
// comes before the value.
type fieldWatch struct {
	mutex sync.Mutex
	// named has the line `reads` for each name such as Item.price.
	named map[string]string
	// agent gets these lines. It is nil until the first view.
	agent *connection
	// version is that of the state, to which listed and unfilled belong.
	version uint64
	// listed has all fields that the version does not fill, and unfilled the named ones.
	listed, unfilled map[string]bool
}

func newFieldWatch() *fieldWatch {
	return &fieldWatch{named: map[string]string{}, unfilled: map[string]bool{}}
}

// name notes that the program reads a field of a struct. spelling is "exact" or "any-case".
func (w *fieldWatch) name(structName, field, spelling string) {
	if w == nil {
		return
	}
	w.change(func() []string {
		name := structName + "." + field
		if w.named[name] != "" {
			return nil
		}
		w.named[name] = lines.Format("reads", structName, field, spelling)
		if w.agent != nil {
			w.agent.send(w.named[name])
		}
		if w.listed[name] {
			return []string{name}
		}
		return nil
	})
}

// connect sends all names to an agent, unless it has them.
func (w *fieldWatch) connect(agent *connection) {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	if w.agent != agent {
		w.agent = agent
		for _, line := range w.named {
			agent.send(line)
		}
	}
}

// show takes the state that the program is about to see.
func (w *fieldWatch) show(state *State, isSame bool) {
	w.change(func() []string {
		w.version, w.listed = state.version, setOf(state.unfilled)
		if !isSame {
			kept := setOf(state.readsUnfilled)
			maps.DeleteFunc(w.unfilled, func(name string, _ bool) bool { return !kept[name] })
		}
		return state.readsUnfilled
	})
}

// add takes a line `reads-unfilled`.
func (w *fieldWatch) add(line lines.Line) {
	w.change(func() []string {
		if line.Number(1) != w.version {
			return nil
		}
		return texts(line.From(2))
	})
}

// names returns the named fields that the shown version does not fill.
func (w *fieldWatch) names() FieldNames {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	return FieldNames{strings.Join(slices.Sorted(maps.Keys(w.unfilled)), "\x00")}
}

// change calls a function under the lock, and adds the unfilled fields that it returns. It logs the new ones after the
// lock, because a handler of the log may ask for the status.
func (w *fieldWatch) change(find func() []string) {
	var warnings []string
	w.mutex.Lock()
	for _, name := range find() {
		if w.unfilled[name] {
			continue
		}
		w.unfilled[name] = true
		cause := fmt.Sprintf("version %d lacks %s", w.version, name)
		if w.listed[name] {
			cause = fmt.Sprintf("the producer of version %d no longer writes %s", w.version, name)
		}
		warnings = append(warnings, cause)
	}
	w.mutex.Unlock()
	for _, cause := range warnings {
		slog.Warn("hollowcast: " + cause + ", so this program reads it as null, 0 or another default; " +
			"stop reading the field, or restore it in the producer")
	}
}

// watch returns the function to call when the program reads a field.
func (w *fieldWatch) watch(structName, field string) func() {
	if w == nil {
		return nil
	}
	return sync.OnceFunc(func() { w.name(structName, field, "exact") })
}

// noteRead notes that the program depends on the fields.
func noteRead(fields ...*slot) {
	for _, field := range fields {
		if field != nil && field.onRead != nil {
			field.onRead()
		}
	}
}

// noteMissing notes that the program reads a field which the struct lacks.
func (l *layout) noteMissing(field, spelling string) {
	l.watch.name(l.name, l.prefix+field, spelling)
}

func setOf(names []string) map[string]bool {
	set := make(map[string]bool, len(names))
	for _, name := range names {
		set[name] = true
	}
	return set
}

func texts(words []string) []string {
	decoded := make([]string, len(words))
	for at, word := range words {
		decoded[at] = lines.Decode(word)
	}
	return decoded
}
