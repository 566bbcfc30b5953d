package hollowcast

import (
	"slices"
	"strings"
)

// member is a field or a group. A group is a struct at the place of its record, with a layout of its own.
type member struct {
	*slot
	isGroup bool
}

// members returns the members that the JSON of a record can have, sorted by name.
func (l *layout) members() (all []member) {
	groups := map[string]*layout{}
	for _, field := range l.slots {
		name := field.steps[0]
		if len(field.steps) == 1 {
			all = append(all, member{slot: field})
			continue
		} else if groups[name] == nil {
			groups[name] = &layout{name: l.name, prefix: l.prefix + name + ".", watch: l.watch}
			all = append(all, member{&slot{name: name, typ: &valueType{kind: kindStruct, layout: groups[name]}}, true})
		}
		inner := *field
		inner.steps, inner.name = field.steps[1:], field.name[len(name)+1:]
		groups[name].slots = append(groups[name].slots, &inner)
	}
	slices.SortFunc(all, func(a, b member) int { return strings.Compare(a.name, b.name) })
	return all
}

// of returns the value in a record. A group is null if all its fields are.
func (m member) of(r Record) Value {
	if !m.isGroup {
		return r.read(m.slot)
	}
	for _, field := range m.typ.layout.slots {
		if !r.read(field).IsNull() {
			return r.asValue(m.typ)
		}
	}
	return Value{}
}

// fields returns the field itself, or all fields of the group.
func (m member) fields() []*slot {
	if m.isGroup {
		return m.typ.layout.slots
	}
	return []*slot{m.slot}
}

func (l *layout) isGroup() bool { return l.prefix != "" }

// asValue is the opposite of [Value.Record], for a record that is not packed.
func (r Record) asValue(typ *valueType) Value {
	return Value{typ, r.file, uint64(r.at), target{size: uint32(r.words) | uint32(r.pointers)<<16}}
}
