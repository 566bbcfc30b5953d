package hollowcast

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"iter"
	"math"
	"runtime"
)

// Value is the value of a field, or an element of a list. The zero Value is null.
//
// A method that does not fit the type of the value returns the zero of its result, and so do all methods of null.
// Use [Require] to be sure of the types.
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
	// isDefault is set for a null pointer that has a default in the schema.
	isDefault bool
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
// In a field that the version does not populate, 0 or another default is null too.
func (v Value) IsNull() bool { return v.kind() == kindUnknown || v.isDefault }

// Bool returns a Bool.
func (v Value) Bool() bool { return v.kind() == kindBool && v.bits != 0 }

// Int returns an integer, a float that is a whole number, or the number of an enumerant.
func (v Value) Int() int64 {
	switch v.kind() {
	case kindInt:
		return int64(v.bits) << (64 - v.typ.width) >> (64 - v.typ.width)
	case kindUint, kindEnum:
		return int64(v.bits)
	case kindFloat:
		if number := v.float(); number == float64(int64(number)) {
			return int64(number)
		}
	}
	return 0
}

// Uint returns an unsigned integer.
func (v Value) Uint() uint64 { return uint64(v.Int()) }

// Float returns any number.
func (v Value) Float() float64 {
	switch v.kind() {
	case kindFloat:
		return v.float()
	case kindInt:
		return float64(int64(v.bits) << (64 - v.typ.width) >> (64 - v.typ.width))
	case kindUint, kindEnum:
		return float64(v.bits)
	default:
		return 0
	}
}

func (v Value) float() float64 {
	if v.typ.width == 32 {
		return float64(math.Float32frombits(uint32(v.bits)))
	}
	return math.Float64frombits(v.bits)
}

// Text returns a copy of a Text, or the name of an enumerant.
func (v Value) Text() string {
	if v.kind() == kindEnum && v.bits < uint64(len(v.typ.enumerants)) {
		return v.typ.enumerants[v.bits]
	}
	if v.isPacked() {
		return v.packedText()
	}
	text := string(v.mapped())
	runtime.KeepAlive(v.file)
	return text
}

// Bytes returns a copy of a Text or of Data. A Text with the logical type bytes is decoded.
func (v Value) Bytes() []byte {
	bytes := v.AppendTo(nil)
	if v.typ != nil && v.typ.isBase64() {
		bytes, _ = base64.StdEncoding.AppendDecode(nil, bytes)
	}
	return bytes
}

// AppendTo appends a Text or Data to a buffer. It does not allocate if the buffer has room.
func (v Value) AppendTo(buffer []byte) []byte {
	if v.isPacked() {
		return v.appendPacked(buffer)
	}
	buffer = append(buffer, v.mapped()...)
	runtime.KeepAlive(v.file)
	return buffer
}

// mapped returns the bytes of a Text or of Data in the file, or a copy of packed ones.
func (v Value) mapped() []byte {
	if v.kind() != kindText && v.kind() != kindData {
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
	if v.kind() != kindStruct {
		return Record{}
	}
	return Record{v.file, v.typ.layout, int(v.bits), shapeOf(v.size)}
}

// Len returns the number of elements in a list. Sets and maps are lists too.
func (v Value) Len() int {
	switch {
	case v.kind() != kindList:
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
		if name := v.Text(); name != "" {
			return name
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
