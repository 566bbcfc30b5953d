package hollowcast

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"iter"
	"math"
	"runtime"
	"strconv"
	"strings"
)

// Value is the value of a field, or an element of a list. The zero Value is null.
//
// A method that does not fit the stored type panics with an [ErrInvalid], whatever the value is: [Value.Int] refuses a
// Float64, also if that is 2.0. All methods of null return the zero of their result. Use [Require] to be sure of the
// types.
type Value struct {
	// Like Record, it must not get a fifth field.
	typ  *valueType
	file *mapping
	// bits is a number, or the position of a text, list or struct in the file.
	bits uint64
	target
}

// target describes what a pointer leads to.
type target struct {
	// size is the upper half of the pointer.
	size uint32
}

// compositeList marks a list of structs, which begins with a word that has their number and size.
const compositeList = 7

// pointerList marks a list of texts, data or lists.
const pointerList = 6

func pointerAt(typ *valueType, file *mapping, at int) Value {
	pointer := file.word(at)
	if pointer == 0 {
		return Value{}
	}
	return Value{typ, file, uint64(at + 8 + 8*int(int32(pointer)>>2)), target{size: uint32(pointer >> 32)}}
}

func (v Value) kind() kind {
	if v.typ == nil {
		return kindUnknown
	}
	return v.typ.kind
}

// IsNull tells whether there is no value: the field is unknown, empty, or a member of a union that is not set.
// A field that a record leaves out has the default that the schema declares.
// In a field that the version does not populate, 0 or another default is null too.
func (v Value) IsNull() bool { return v.kind() == kindUnknown }

// allows takes whether a method fits the stored type, and returns that. It lets only null get away with false.
func (v Value) allows(method string, fits bool) bool {
	if !fits && !v.IsNull() {
		panic(misread{v.typ, method})
	}
	return fits
}

// isLabelled tells whether the logical type begins with a text.
func (v Value) isLabelled(prefix string) bool {
	return v.typ != nil && v.typ.kind != kindList && strings.HasPrefix(v.typ.label, prefix)
}

// Bool returns a Bool.
func (v Value) Bool() bool { return v.allows("Bool", v.kind() == kindBool) && v.bits != 0 }

// Int returns an integer of a type that fits an int64, which UInt64 does not, or the number of an enumerant.
func (v Value) Int() int64 {
	if kind := v.kind(); kind != kindInt && !v.allows("Int", kind == kindEnum || kind == kindUint && v.typ.fitsInt64()) {
		return 0
	}
	return int64(v.integer().bits)
}

// fitsInt64 takes an unsigned type. Its logical type may be narrower than the stored one.
func (t *valueType) fitsInt64() bool {
	return t.width < 64 || strings.Contains(t.label, "int(") && t.label != "uint(64)"
}

// Uint returns an integer of an unsigned type, or the number of an enumerant.
func (v Value) Uint() uint64 {
	if !v.allows("Uint", v.kind() == kindUint || v.kind() == kindEnum || v.isLabelled("uint(")) {
		return 0
	}
	return v.bits
}

// integer takes an integer, enumerant or Bool.
func (v Value) integer() integer {
	if v.typ.kind != kindInt {
		return integer{bits: v.bits}
	}
	number := int64(v.bits) << (64 - v.typ.width) >> (64 - v.typ.width)
	return integer{uint64(number), number < 0}
}

// Float returns any number, as the nearest float64.
func (v Value) Float() float64 {
	v.allows("Float", v.typ != nil && v.typ.isNumber())
	return v.float()
}

// float returns 0 for all but numbers.
func (v Value) float() float64 {
	switch kind := v.kind(); {
	case kind == kindFloat && v.typ.width == 32:
		return float64(math.Float32frombits(uint32(v.bits)))
	case kind == kindFloat:
		return math.Float64frombits(v.bits)
	case kind == kindInt:
		return float64(int64(v.integer().bits))
	case kind == kindUint:
		return float64(v.bits)
	default:
		return 0
	}
}

// Text returns a copy of a Text or of Data, the name of an enumerant, "true" or "false", or the digits of a number as
// [Value.Decimal] has them. It panics only for a list or a struct.
func (v Value) Text() string {
	switch v.kind() {
	case kindText, kindData:
		if v.isPacked() {
			return v.packedText()
		}
		text := string(v.mapped())
		runtime.KeepAlive(v.file)
		return text
	case kindEnum:
		if v.isNamed() {
			return v.typ.enumerants[v.bits]
		}
		return strconv.FormatUint(v.bits, 10)
	case kindBool:
		return strconv.FormatBool(v.bits != 0)
	case kindInt, kindUint, kindFloat:
		return string(v.Decimal())
	}
	v.allows("Text", v.kind() == kindVoid)
	return ""
}

// isNamed tells whether the value is an enumerant that the schema knows.
func (v Value) isNamed() bool { return v.bits < uint64(len(v.typ.enumerants)) }

// Bytes returns a copy of a Text or of Data. A Text with the logical type bytes is decoded.
func (v Value) Bytes() []byte {
	if !v.allows("Bytes", v.isBytes()) {
		return nil
	}
	bytes := v.appendBytes(nil)
	if v.typ.isBase64() {
		bytes, _ = base64.StdEncoding.AppendDecode(nil, bytes)
	}
	return bytes
}

// AppendTo appends a Text or Data to a buffer. It does not allocate if the buffer has room.
func (v Value) AppendTo(buffer []byte) []byte {
	v.allows("AppendTo", v.isBytes())
	return v.appendBytes(buffer)
}

func (v Value) isBytes() bool { return v.kind() == kindText || v.kind() == kindData }

// appendBytes appends nothing for other types than Text and Data.
func (v Value) appendBytes(buffer []byte) []byte {
	if v.isPacked() {
		return v.appendPacked(buffer)
	}
	buffer = append(buffer, v.mapped()...)
	runtime.KeepAlive(v.file)
	return buffer
}

// mapped returns the bytes of a Text or of Data in the file, or a copy of packed ones.
func (v Value) mapped() []byte {
	if !v.isBytes() {
		return nil
	}
	if v.isPacked() {
		return v.appendPacked(nil)
	}
	at, length := int(v.bits), int(v.size>>3)
	if v.kind() == kindText {
		length = max(length-1, 0)
	}
	return v.file.bytes[at : at+length]
}

// hasBytes compares a Text or Data. Null is empty.
func (v Value) hasBytes(bytes []byte) bool {
	if v.isPacked() {
		return v.hasPackedBytes(bytes)
	}
	isEqual := string(v.mapped()) == string(bytes)
	runtime.KeepAlive(v.file)
	return isEqual
}

// Record returns a nested record.
func (v Value) Record() Record {
	if !v.allows("Record", v.kind() == kindStruct) {
		return Record{}
	}
	return v.record()
}

// record takes a struct that is not null.
func (v Value) record() Record { return Record{v.file, v.typ.layout, int(v.bits), shapeOf(v.size)} }

// Len returns the number of elements in a list. Sets and maps are lists too.
func (v Value) Len() int {
	switch {
	case !v.allows("Len, At or All", v.kind() == kindList):
		return 0
	case v.size&7 == compositeList:
		return int(uint32(v.file.word(int(v.bits))) >> 2)
	default:
		return int(v.size >> 3)
	}
}

// At returns an element of a list, or null if there is no such element.
func (v Value) At(index int) Value {
	if index < 0 || index >= v.Len() {
		return Value{}
	}
	element, at := v.typ.element, int(v.bits)
	switch {
	case element.kind == kindStruct:
		size := uint32(v.file.word(at) >> 32)
		first := Record{at: at + 8, shape: shapeOf(size)}
		return Value{element, v.file, uint64(first.next(index).at), target{size: size}}
	case element.isPointer():
		return pointerAt(element, v.file, at+8*index)
	case element.width == 0:
		return Value{typ: element}
	default:
		return Value{typ: element, bits: v.file.bits(at, index*element.width, element.width)}
	}
}

// All iterates over the elements of a list.
func (v Value) All() iter.Seq[Value] {
	return func(yield func(Value) bool) {
		for index := range v.Len() {
			if !yield(v.At(index)) {
				return
			}
		}
	}
}

// Any copies the value into a form that encoding/json writes: nil, bool, int64, uint64, float32, float64, string,
// []byte, []any, map[string]any or [json.RawMessage]. Void is struct{}. An enumerant is its name, and a float that
// JSON lacks is "NaN", "Infinity" or "-Infinity".
func (v Value) Any() any {
	if v.IsNull() {
		return nil
	}
	switch v.kind() {
	case kindBool:
		return v.Bool()
	case kindInt:
		return v.Int()
	case kindUint:
		return v.Uint()
	case kindFloat:
		return v.anyFloat()
	case kindEnum:
		if v.isNamed() {
			return v.typ.enumerants[v.bits]
		}
		return v.Int()
	case kindText:
		if v.typ.label == "json" {
			return json.RawMessage(v.Bytes())
		}
		return v.Text()
	case kindData:
		return v.AppendTo([]byte{})
	case kindList:
		return v.anyList()
	case kindStruct:
		return v.Record().Map()
	default:
		return struct{}{}
	}
}

func (v Value) anyFloat() any {
	switch number := v.Float(); {
	case math.IsNaN(number):
		return "NaN"
	case math.IsInf(number, 1):
		return "Infinity"
	case math.IsInf(number, -1):
		return "-Infinity"
	case v.typ.width == 32:
		return float32(number)
	default:
		return number
	}
}

func (v Value) anyList() any {
	if v.typ.isMap("map") {
		entries := make(map[string]any, v.Len())
		for entry := range v.All() {
			entries[entry.Record().Field("key").Text()] = entry.Record().Field("value").Any()
		}
		return entries
	}
	elements := make([]any, v.Len())
	for index := range elements {
		elements[index] = v.At(index).Any()
	}
	return elements
}

// isMap tells whether the type is a list of entries with a label.
func (t *valueType) isMap(label string) bool {
	return t.kind == kindList && t.label == label && t.element.kind == kindStruct
}

// MarshalJSON writes [Value.Any] as JSON.
func (v Value) MarshalJSON() ([]byte, error) { return json.Marshal(v.Any()) }

// String formats the value for people.
func (v Value) String() string {
	if v.kind() == kindText {
		return v.Text()
	}
	return fmt.Sprint(v.Any())
}
