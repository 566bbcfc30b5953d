package hollowcast

import (
	"encoding"
	"encoding/json"
	"reflect"
	"slices"
	"sync"

	"hollowcast/internal/jsonfields"
	"hollowcast/internal/scalar"
)

// plan tells how the values of one stored type get into one Go type. It is compiled once for each schema, and holds no
// data. A [filler] runs it.
type plan struct {
	action action
	stored *valueType
	typ    reflect.Type
	// size is that of the Go type.
	size uintptr
	// lazy returns the real plan for a stored struct. That is compiled at its first use, since it may contain itself.
	lazy func() *plan

	// decode is set for callDecoder.
	decode decoder
	// limits has the sign and width of the Go type, for resizeInteger.
	limits *valueType
	// element is the plan behind a pointer, or that of the elements of a list.
	element *plan
	// Behind an embedded pointer, the element is the field at this offset. An unexported pointer must not be set.
	offset       uintptr
	isUnexported bool
	// isQuoted is set if decode reads a field with the option string, and narrowsFloat if it only rounds a Float64 to a
	// float32.
	isQuoted, narrowsFloat bool
	// These have the wanted members for fillStruct, which need only the first dataWords of the data section.
	numbers   []numberStep
	steps     []step
	dataWords uint16
	// gaps is set for the few structs whose fields do not each have exactly one member.
	gaps *gaps
}

type action uint8

const (
	// callDecoder is the slow way, for maps, interfaces and types that convert their values.
	callDecoder action = iota
	copyBits
	resizeInteger
	copyText
	followPointer
	fillStruct
	fillSlice
	fillArray
)

// planFor returns the cached plan for a type. If two goroutines add a plan at once, one is made again later.
func (l *layout) planFor(typ reflect.Type) *plan {
	plans, _ := l.plans.Load().([]*plan)
	for _, known := range plans {
		if known.typ == typ {
			return known
		}
	}
	made := compile(&valueType{kind: kindStruct, layout: l}, typ)
	l.plans.Store(append(slices.Clip(plans), made))
	return made
}

// planOf returns the plan for a field or an element.
func planOf(stored *valueType, typ reflect.Type) *plan {
	if stored.kind != kindStruct {
		return compile(stored, typ)
	}
	return lazyPlan(stored, typ, func() *plan { return stored.layout.planFor(typ) })
}

func (p *plan) resolved() *plan {
	if p.lazy != nil {
		return p.lazy()
	}
	return p
}

func compile(stored *valueType, typ reflect.Type) *plan {
	if stored.kind == kindText && stored.label == "json" {
		return decoderPlan(stored, typ, decodeStoredJSON)
	} else if decode := logicalDecoder(stored, typ); decode != nil {
		return decoderPlan(stored, typ, decode)
	} else if decode := formDecoder(stored, typ, scalar.Of(typ)); decode != nil {
		return decoderPlan(stored, typ, decode)
	}
	switch kind := typ.Kind(); {
	case kind == reflect.Pointer:
		return outerPlan(followPointer, stored, typ, planOf(stored, typ.Elem()))
	case jsonfields.ReadsJSON(typ):
		return decoderPlan(stored, typ, decodeOwnJSON)
	case stored.kind == kindStruct && kind == reflect.Struct && !isOnlyText(typ):
		return recordPlan(stored, typ)
	case jsonfields.Implements[encoding.TextUnmarshaler](typ):
		return decoderPlan(stored, typ, decodeText)
	case stored.kind == kindStruct && kind == reflect.Map:
		return decoderPlan(stored, typ, membersDecoder(stored.layout.members(), typ))
	case kind == reflect.Interface && typ.NumMethod() == 0:
		return decoderPlan(stored, typ, anyDecoder(stored))
	case kind == reflect.Struct && stored.isMap("map"),
		kind == reflect.Map && (stored.isMap("map") || stored.isMap("map(entries)")):
		return decoderPlan(stored, typ, entriesDecoder(stored.element, typ))
	case stored.kind == kindList && !stored.isMap("map") && kind == reflect.Slice:
		return outerPlan(fillSlice, stored, typ, planOf(stored.element, typ.Elem()))
	case stored.kind == kindList && !stored.isMap("map") && kind == reflect.Array:
		return outerPlan(fillArray, stored, typ, planOf(stored.element, typ.Elem()))
	default:
		return scalarPlan(stored, typ)
	}
}

// isOnlyText tells a type such as netip.Addr from a record that has UnmarshalText beside its fields.
func isOnlyText(typ reflect.Type) bool {
	return jsonfields.Implements[encoding.TextUnmarshaler](typ) && jsonfields.HidesAll(typ)
}

// scalarPlan reads into a type that has no methods for that.
func scalarPlan(stored *valueType, typ reflect.Type) *plan {
	switch zero := reflect.Zero(typ); {
	case stored.kind == kindText && isPlainString(typ):
		return newPlan(copyText, stored, typ)
	case stored.kind == kindBool && typ.Kind() == reflect.Bool,
		stored.kind == kindFloat && zero.CanFloat() && stored.width == typ.Bits(),
		stored.kind == kindInt && zero.CanInt() && stored.width == typ.Bits(),
		stored.kind == kindUint && zero.CanUint() && stored.width == typ.Bits():
		return newPlan(copyBits, stored, typ)
	case stored.kind == kindFloat && stored.width == 64 && typ.Kind() == reflect.Float32:
		made := decoderPlan(stored, typ, decodeResizedFloat)
		made.narrowsFloat = true
		return made
	case (stored.kind == kindInt || stored.kind == kindUint) && (zero.CanInt() || zero.CanUint()):
		made := newPlan(resizeInteger, stored, typ)
		made.limits = &valueType{kind: kindUint, width: typ.Bits()}
		if zero.CanInt() {
			made.limits.kind = kindInt
		}
		return made
	default:
		return decoderPlan(stored, typ, scalarDecoder(stored, typ))
	}
}

func isPlainString(typ reflect.Type) bool {
	return typ.Kind() == reflect.String && typ != reflect.TypeFor[json.Number]()
}

func newPlan(action action, stored *valueType, typ reflect.Type) *plan {
	return &plan{action: action, stored: stored, typ: typ, size: typ.Size()}
}

func lazyPlan(stored *valueType, typ reflect.Type, build func() *plan) *plan {
	return &plan{stored: stored, typ: typ, size: typ.Size(), lazy: sync.OnceValue(build)}
}

func decoderPlan(stored *valueType, typ reflect.Type, decode decoder) *plan {
	made := newPlan(callDecoder, stored, typ)
	made.decode = decode
	return made
}

// outerPlan returns the plan of a pointer, slice or array.
func outerPlan(action action, stored *valueType, typ reflect.Type, element *plan) *plan {
	made := newPlan(action, stored, typ)
	made.element = element
	return made
}
