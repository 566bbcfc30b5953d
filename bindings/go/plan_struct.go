package hollowcast

import (
	"cmp"
	"encoding/json"
	"math"
	"reflect"
	"slices"
	"strings"
	"time"

	"hollowcast/internal/jsonfields"
)

// step copies a member of a stored struct into a field of a Go struct.
type step struct {
	plan   *plan
	offset uintptr
	// pointer is the number of a pointer that is in no union and has no twin, which most are. Otherwise it is -1.
	pointer int
	// onNull is the short way to set the field to null.
	onNull nullAction
	from   member
	// name is that of the Go field in JSON.
	name string
	// place is the name of the member with that of its struct, for errors.
	place string
	field jsonfields.Field
	// rank is the order of the names. It decides which error is the first, and which twin wins.
	rank int
	// hasTwin is set if another member goes into the same field, whose strings must be set before this step.
	hasTwin bool
	// skipsZero leaves out the 0 or false of a twin that may no longer be written.
	skipsZero bool
}

type nullAction uint8

const (
	// The types of the first three actions begin with a pointer, on which [step.isCleared] relies.
	clearText nullAction = iota
	clearPointer
	clearSlice
	callDecodeNull
	// leaveToGaps is for a twin or a field behind an embedded pointer, where other members count too.
	leaveToGaps
)

func nullActionOf(field jsonfields.Field) nullAction {
	switch kind := field.Type.Kind(); {
	case field.MayLack:
		return leaveToGaps
	case kind == reflect.String:
		return clearText
	case kind == reflect.Pointer || kind == reflect.Map:
		return clearPointer
	case kind == reflect.Slice:
		return clearSlice
	default:
		return callDecodeNull
	}
}

// isCleared tells that a null would leave the field as it is, as in each new struct. to is the struct.
func (s *step) isCleared(to destination) bool {
	return s.onNull <= clearSlice && to.field(s.offset).isNil()
}

// position orders the steps as the row is stored: numbers, and then pointers. Twins come last, and keep their order.
func (s *step) position() int {
	if s.hasTwin {
		return math.MaxInt
	}
	for _, field := range s.from.fields() {
		if field.typ.isPointer() {
			return field.offset
		}
	}
	return -1
}

// recordPlan reads a stored struct into a Go struct.
func recordPlan(stored *valueType, typ reflect.Type) *plan {
	steps := stepsOf(stored.layout, typ)
	made := structPlan(stored, typ, steps)
	made.gaps = gapsOf(stored.layout, typ, steps)
	return made
}

func structPlan(stored *valueType, typ reflect.Type, steps []step) *plan {
	slices.SortStableFunc(steps, func(a, b step) int { return cmp.Compare(a.position(), b.position()) })
	bits := 0
	for _, step := range steps {
		for _, field := range step.from.fields() {
			if !field.typ.isPointer() {
				bits = max(bits, field.offset+field.typ.width)
			}
			for _, needed := range field.conditions {
				bits = max(bits, needed.offset+16)
			}
		}
	}
	made := newPlan(fillStruct, stored, typ)
	made.dataWords = uint16((bits + 63) / 64)
	for _, step := range steps {
		step.pointer = -1
		from := step.from
		if from.typ.isPointer() && !from.isGroup && from.conditions == nil && from.defaultMessage == nil && !step.hasTwin {
			step.pointer = from.offset
		}
		if number, ok := step.asNumber(); ok {
			made.numbers = append(made.numbers, number)
		} else {
			made.steps = append(made.steps, step)
		}
	}
	return made
}

// stepsOf matches the members of a stored struct with the fields of a Go struct, and notes that the program reads them.
func stepsOf(stored *layout, typ reflect.Type) []step {
	var folded, exact []step
	fields := jsonfields.Visible(typ)
	members := stored.members()
	for _, field := range unmatchedFields(fields, members) {
		spelling := "any-case"
		// The agent must not find the member that another field of the struct has taken.
		isAlike := func(member member) bool { return strings.EqualFold(member.name, field.Name) }
		if field.IsStrict || slices.ContainsFunc(members, isAlike) {
			spelling = "exact"
		}
		stored.noteMissing(field.Name, spelling)
	}
	for _, member := range members {
		if at := fieldNamed(fields, member.name); at >= 0 && fields[at].Name == member.name {
			noteRead(member.slot)
			exact = append(exact, newStep(stored, member, typ, fields[at]))
		} else if at >= 0 {
			folded = append(folded, newStep(stored, member, typ, fields[at]))
		}
	}
	// After a rename from price to Price, the dataset has both. The exact name must win.
	all := append(folded, exact...)
	for at := range all {
		own := &all[at]
		isTwin := func(other step) bool { return other.name == own.name && other.from != own.from }
		own.rank, own.hasTwin = at, slices.ContainsFunc(all, isTwin)
		if own.hasTwin {
			own.onNull = leaveToGaps
		}
		if isFolded := at < len(folded); isFolded && own.hasTwin {
			own.skipsZero = !own.from.typ.isPointer() && len(own.from.conditions) == 0
		} else if isFolded {
			noteRead(own.from.slot)
		}
	}
	return all
}

// unmatchedFields returns the fields of a Go struct that no member is read into.
func unmatchedFields(fields []jsonfields.Field, members []member) (unmatched []jsonfields.Field) {
	isMatched := make([]bool, len(fields))
	for _, member := range members {
		if at := fieldNamed(fields, member.name); at >= 0 {
			isMatched[at] = true
		}
	}
	for at, field := range fields {
		if !isMatched[at] && !field.IsOpaque {
			unmatched = append(unmatched, field)
		}
	}
	return unmatched
}

// fieldNamed finds a field by its exact name, or else case-insensitively. It returns -1 if there is none.
func fieldNamed(fields []jsonfields.Field, name string) int {
	at := slices.IndexFunc(fields, func(field jsonfields.Field) bool { return !field.IsOpaque && field.Name == name })
	if at >= 0 {
		return at
	}
	return slices.IndexFunc(fields, func(field jsonfields.Field) bool {
		return !field.IsOpaque && !field.IsStrict && strings.EqualFold(field.Name, name)
	})
}

// newStep compiles the way to a field of the struct owner, which may lead through embedded structs.
func newStep(stored *layout, from member, owner reflect.Type, field jsonfields.Field) step {
	made := step{
		from: from, plan: fieldPlan(from.typ, field), offset: field.Declared.Offset, name: field.Name,
		place: stored.nameOf(from), field: field, onNull: nullActionOf(field),
	}
	for depth := len(field.Index) - 1; depth > 0; depth-- {
		embedded := owner.FieldByIndex(field.Index[:depth])
		if embedded.Type.Kind() == reflect.Pointer {
			made.plan, made.offset = embeddedPointerPlan(embedded, made.plan, made.offset), 0
		}
		made.offset += embedded.Offset
	}
	return made
}

func fieldPlan(stored *valueType, field jsonfields.Field) *plan {
	switch inner := jsonfields.Pointee(field.Type); {
	case field.IsQuoted && (inner != reflect.TypeFor[time.Duration]() || logicalDecoder(stored, inner) == nil):
		made := decoderPlan(stored, field.Type, quotedDecoder(field.Type, decoderOf(stored, field.Type)))
		made.isQuoted = true
		return made
	case field.Declared.IsExported():
		return planOf(stored, field.Type)
	case field.Type.Kind() == reflect.Pointer:
		return embeddedPointerPlan(field.Declared, unexportedPlan(stored, inner), 0)
	default:
		return unexportedPlan(stored, inner)
	}
}

func embeddedPointerPlan(embedded reflect.StructField, element *plan, offset uintptr) *plan {
	made := outerPlan(followPointer, element.stored, embedded.Type, element)
	made.offset, made.isUnexported = offset, !embedded.IsExported()
	return made
}

// unexportedPlan reads into an embedded struct of an unexported type, of which only the fields are accessible.
func unexportedPlan(stored *valueType, typ reflect.Type) *plan {
	if stored.kind != kindStruct {
		return decoderPlan(stored, typ, func(Value, reflect.Value) error {
			return &json.UnmarshalTypeError{Value: stored.name, Type: typ}
		})
	}
	return lazyPlan(stored, typ, func() *plan { return recordPlan(stored, typ) })
}

// firstError keeps the error of the step with the lowest rank.
type firstError struct {
	err  error
	step *step
}

func (e *firstError) note(step *step, err error) {
	if err != nil && (e.err == nil || step.rank < e.step.rank) {
		e.err, e.step = err, step
	}
}

// within returns the error, with the names of its field and of the struct.
func (e *firstError) within(owner reflect.Type) error {
	if e.err == nil {
		return nil
	}
	return e.named(owner)
}

func (e *firstError) named(owner reflect.Type) error {
	if misfit, ok := e.err.(*json.UnmarshalTypeError); ok {
		if misfit.Field == "" {
			misfit.Struct = owner.Name()
		}
		misfit.Field = strings.TrimSuffix(e.step.name+"."+misfit.Field, ".")
	} else if misfit, ok := e.err.(*valueError); ok && misfit.place == "" {
		misfit.place = e.step.place
	}
	return e.err
}
