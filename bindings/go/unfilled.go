package hollowcast

import (
	"encoding/json"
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

// fieldWatch tells the agent which fields the program names, and keeps those of them that a version does not fill.
//
// The agent decides which these are. The watch compares names itself only when a name is new, so that the status has
// the field as soon as it is read.
type fieldWatch struct {
	mutex sync.Mutex
	// named has the line `reads` for each name such as Item.price.
	named map[string]string
	// needs has a further line for each field without which the program refuses a version, and for each reason.
	needs map[string]bool
	// agent gets these lines. It is nil until the first view.
	agent *connection
	// version is that of the state, to which listed and unfilled belong.
	version uint64
	// listed has all fields that the version does not fill, and unfilled the named ones.
	listed, unfilled map[string]bool
}

func newFieldWatch() *fieldWatch {
	return &fieldWatch{named: map[string]string{}, needs: map[string]bool{}, unfilled: map[string]bool{}}
}

// name notes that the program reads a field of a struct. spelling is "exact" or "any-case".
func (w *fieldWatch) name(structName, field, spelling string) {
	if w == nil {
		return
	}
	w.mutex.Lock()
	defer w.mutex.Unlock()
	name := structName + "." + field
	if w.named[name] != "" {
		return
	}
	w.named[name] = lines.Format("reads", structName, field, spelling)
	if w.agent != nil {
		w.agent.send(w.named[name])
	}
	if w.listed[name] {
		w.unfilled[name] = true
	}
}

// need tells why the program refuses a version.
type need string

const (
	// needsValues refuses one that lacks a field or does not populate it.
	needsValues need = "needed"
	// needsPresence refuses only one that lacks it.
	needsPresence need = "present"
)

// noteNeed lets a pin or rollback know that the program refuses a version without a field of the struct.
func (l *layout) noteNeed(field string, what need) {
	w := l.watch
	if w == nil {
		return
	}
	line := lines.Format("reads", l.name, l.prefix+field, "exact", string(what))
	w.mutex.Lock()
	defer w.mutex.Unlock()
	if !w.needs[line] && w.agent != nil {
		w.agent.send(line)
	}
	w.needs[line] = true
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
		for line := range w.needs {
			agent.send(line)
		}
	}
}

// show takes the state that the program is about to see.
func (w *fieldWatch) show(state *State, isSame bool) {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	w.version, w.listed = state.version, setOf(state.unfilled)
	if !isSame {
		clear(w.unfilled)
	}
	maps.Copy(w.unfilled, setOf(state.readsUnfilled))
}

// add takes a line `reads-unfilled`.
func (w *fieldWatch) add(line lines.Line) {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	if line.Number(1) == w.version {
		maps.Copy(w.unfilled, setOf(texts(line.From(2))))
	}
}

// names returns the named fields that the shown version does not fill.
func (w *fieldWatch) names() FieldNames {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	return FieldNames{strings.Join(slices.Sorted(maps.Keys(w.unfilled)), "\x00")}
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

// mostProbedRecords bounds the time that the refusal of a version takes.
const mostProbedRecords = 10_000

// lacksValues tells whether the records have the struct of an unfilled field, but no value in that field. An upsert
// without the field makes it unfilled too, but then the other records keep their values.
func (t *Table) lacksValues(path []member) bool {
	var buffer RowBuffer
	hasStruct, probed := false, 0
	var hasValue func(v Value, path []member) bool
	hasValue = func(v Value, path []member) bool {
		for at := 0; v.kind() == kindList && at < v.Len(); at++ {
			if hasValue(v.At(at), path) {
				return true
			}
		}
		if v.IsNull() || v.kind() != kindStruct {
			return false
		}
		field := path[0]
		if v = field.of(v.Record()); len(path) > 1 {
			return hasValue(v, path[1:])
		}
		hasStruct = true
		return !v.IsNull()
	}
	root := &valueType{kind: kindStruct, layout: t.layout}
	for record := range t.All() {
		if hasValue(record.Unpack(&buffer).asValue(root), path) {
			return false
		} else if probed++; probed == mostProbedRecords {
			break
		}
	}
	return hasStruct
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
