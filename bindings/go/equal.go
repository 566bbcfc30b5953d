package hollowcast

import (
	"bytes"
	"hash/maphash"
	"runtime"
	"slices"
)

// Equal tells whether two records have the same content, also if they are from different versions or consumers.
// The operator == only tells whether they lie at the same place.
//
// Fields are matched by name. One that only one of the records has must be null or have its default.
func (r Record) Equal(other Record) bool {
	if r == other || r.layout == nil || other.layout == nil {
		return r.layout == other.layout
	}
	r, other = r.Unpack(nil), other.Unpack(nil)
	for _, field := range r.layout.slots {
		twin := field
		if r.layout != other.layout {
			twin = other.layout.byName[field.name]
		}
		if twin == nil && !r.fitsWithout(field, other.layout) || twin != nil && !r.read(field).Equal(other.read(twin)) {
			return false
		}
	}
	return r.layout == other.layout || !slices.ContainsFunc(other.layout.slots, func(field *slot) bool {
		return r.layout.byName[field.name] == nil && !other.fitsWithout(field, r.layout)
	})
}

// isBlank tells whether a field is null or has its default.
func (r Record) isBlank(field *slot) bool {
	value := r.read(field)
	return value.IsNull() || !field.typ.isPointer() && value.bits == field.defaultBits || value.Equal(field.defaultValue())
}

// fitsWithout tells whether a struct that lacks a field can say the same. It cannot choose a new member of a union.
func (r Record) fitsWithout(field *slot, older *layout) bool {
	isNew := func(needed condition) bool {
		return needed.value != 0 &&
			!slices.ContainsFunc(older.slots, func(known *slot) bool { return slices.Contains(known.conditions, needed) })
	}
	return r.isBlank(field) && (r.read(field).IsNull() || !slices.ContainsFunc(field.conditions, isNew))
}

// Equal tells whether two values have the same content, as [Record.Equal] does. The width of a number does not count,
// but an integer never equals a float. NaN equals NaN, and 0 differs from -0.
func (v Value) Equal(other Value) bool {
	if v.IsNull() || other.IsNull() {
		return v.IsNull() == other.IsNull()
	}
	switch own, others := v.kind(), other.kind(); {
	case own == kindEnum && (others == kindEnum || other.isBytes()) || v.isBytes() && others == kindEnum:
		return v.Text() == other.Text()
	case (own == kindInt || own == kindUint) && (others == kindInt || others == kindUint):
		return v.integer() == other.integer()
	case own != others:
		return false
	case own == kindFloat && v.typ.width != other.typ.width:
		return v.String() == other.String()
	case own == kindStruct:
		return v.Record().Equal(other.Record())
	case own == kindList:
		return v.hasElementsOf(other)
	case v.typ.isPointer():
		isEqual := bytes.Equal(v.mapped(), other.mapped())
		runtime.KeepAlive(v.file)
		runtime.KeepAlive(other.file)
		return isEqual
	default:
		return v.bits == other.bits
	}
}

func (v Value) hasElementsOf(other Value) bool {
	if v.Len() != other.Len() {
		return false
	}
	for at := range v.Len() {
		if !v.At(at).Equal(other.At(at)) {
			return false
		}
	}
	return true
}

var digestSeed = maphash.MakeSeed()

// digest is a hash that equal records share, as long as their common fields have the same defaults.
func (r Record) digest() (sum uint64) {
	for _, field := range r.layout.slots {
		if !r.isBlank(field) {
			sum += maphash.Comparable(digestSeed, [2]uint64{maphash.String(digestSeed, field.name), r.read(field).digest()})
		}
	}
	return sum
}

func (v Value) digest() (sum uint64) {
	switch {
	case v.IsNull():
	case v.kind() == kindStruct:
		sum = v.Record().digest()
	case v.kind() == kindList:
		for element := range v.All() {
			sum = maphash.Comparable(digestSeed, [2]uint64{sum, element.digest()})
		}
	default:
		sum = maphash.String(digestSeed, v.String())
	}
	return sum
}
