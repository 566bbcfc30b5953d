package hollowcast

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	"hollowcast/internal/jsonfields"
)

// gaps has the fields of a Go struct that no single member decides: those that the schema lacks, those with twins, and
// those behind an embedded pointer. They are cleared before the steps of the struct run, and checked afterwards.
type gaps struct {
	// missing tells which field cannot be read, usually a needed one that the schema lacks. It may be empty.
	missing string
	// cleared has the fields, or the embedded pointers before them.
	cleared []reflect.StructField
}

// gapsOf returns nil for a struct without gaps.
func gapsOf(stored *layout, typ reflect.Type, steps []step) *gaps {
	var found gaps
	for _, field := range jsonfields.Visible(typ) {
		at := slices.IndexFunc(steps, func(step step) bool { return step.name == field.Name })
		if field.IsRest {
			found.missing = restProblem(field, typ)
		} else if field.IsOpaque || at >= 0 && steps[at].onNull != leaveToGaps {
			continue
		}
		outer := outermost(typ, field)
		found.cleared = append(found.cleared, outer)
		// An embedded pointer is optional as a whole.
		isRead := !field.MayLack || slices.ContainsFunc(steps, func(step step) bool {
			return slices.Equal(outermost(typ, step.field).Index, outer.Index)
		})
		if at < 0 && isRead && found.missing == "" && nullRuleOf(field.Type) != optional {
			var names []string
			for _, member := range stored.members() {
				names = append(names, member.name)
			}
			found.missing = fmt.Sprintf("%s has no field %s%s, which %v needs; correct the name, or make the field a "+
				"pointer if a version may lack it; the stored fields are %s",
				stored.name, stored.prefix, field.Name, typ, strings.Join(names, ", "))
		}
	}
	if found.cleared == nil {
		return nil
	}
	return &found
}

func restProblem(field jsonfields.Field, owner reflect.Type) string {
	return fmt.Sprintf("the field %s of %v has the option embed, which works only for structs; "+
		"read the whole object into a map instead", field.Name, owner)
}

// outermost returns the first embedded pointer on the way to a field, or else the field. Its index and its offset count
// from the outer struct.
func outermost(owner reflect.Type, field jsonfields.Field) (found reflect.StructField) {
	var offset uintptr
	for depth := range field.Index {
		found = owner.FieldByIndex(field.Index[:depth+1])
		offset += found.Offset
		if found.Index, found.Offset = field.Index[:depth+1], offset; found.Type.Kind() == reflect.Pointer {
			break
		}
	}
	return found
}

// openGaps runs before the steps of a struct. It marks where the nulls of the struct begin.
func (f *filler) openGaps(p *plan, to destination) {
	f.nulls = append(f.nulls, nil)
	for at := range p.gaps.cleared {
		field := &p.gaps.cleared[at]
		value := to.field(field.Offset).value(field.Type)
		// Only the program can allocate what an unexported pointer leads to.
		if !field.IsExported() && value.Kind() == reflect.Pointer && !value.IsNil() {
			value = value.Elem()
		}
		value.SetZero()
	}
}

// closeGaps runs after the steps of a struct, and returns its error. A null counts only if its twins are null too, and
// if another member has allocated the embedded pointer before it.
func (f *filler) closeGaps(p *plan, to destination, first *firstError) error {
	start := len(f.nulls)
	for f.nulls[start-1] != nil {
		start--
	}
	nulls := f.nulls[start:]
	for _, null := range nulls {
		isSet := nullRuleOf(null.field.Type) != refusesNull
		for at := range p.steps {
			isSet = isSet || p.steps[at].name == null.name && !slices.Contains(nulls, &p.steps[at])
		}
		if !isSet && isAllocated(to.value(p.typ), null.field.Index) {
			first.note(null, null.refusedNull())
		}
	}
	f.nulls = f.nulls[:start-1]
	if p.gaps.missing != "" {
		return &failure{ErrInvalid, "hollowcast: " + p.gaps.missing}
	}
	return first.within(p.typ)
}

// isAllocated tells whether no embedded pointer on the way to a field is nil.
func isAllocated(value reflect.Value, index []int) bool {
	for _, at := range index[:len(index)-1] {
		if value = reflect.Indirect(value.Field(at)); !value.IsValid() {
			return false
		}
	}
	return true
}
