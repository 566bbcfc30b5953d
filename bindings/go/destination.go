package hollowcast

import (
	"fmt"
	"reflect"
	"unsafe"
)

// destination is the address of a Go variable that a [plan] fills. This file has all unsafe code of the decoder.
//
// A destination is always passed together with the plan that was compiled for the variable's type. Actions, sizes and
// offsets come from that type, by reflection. Stored bytes choose only the lengths of slices, which are allocated here.
// So no row can cause a write outside of a variable, or one of another type.
type destination struct{ address unsafe.Pointer }

// destinationOf takes an addressable value.
func destinationOf(target reflect.Value) destination {
	return destination{unsafe.Pointer(target.UnsafeAddr())}
}

func (d destination) value(typ reflect.Type) reflect.Value {
	return reflect.NewAt(typ, d.address).Elem()
}

// field returns a field of the struct at d. The compiler pads a struct so that an empty last field lies within it.
func (d destination) field(offset uintptr) destination {
	return destination{unsafe.Add(d.address, offset)}
}

// element returns an element of the list that begins at d. The index must be below the length from resetList.
func (d destination) element(index int, size uintptr) destination {
	return destination{unsafe.Add(d.address, uintptr(index)*size)}
}

// bytes returns the memory of the first count elements of a list of numbers, which has no pointers. The count must not
// exceed the length from resetList.
func (d destination) bytes(count int, size uintptr) []byte {
	return unsafe.Slice((*byte)(d.address), uintptr(count)*size)
}

// text is for copyText, whose types all have the kind string.
func (d destination) text() *string { return (*string)(d.address) }

// isNil tells whether a pointer, map, slice or string is zero. Each begins with a pointer, which is nil only then.
func (d destination) isNil() bool { return *(*unsafe.Pointer)(d.address) == nil }

// clearPointer sets a pointer or a map to nil. Both are one word.
func (d destination) clearPointer() { *(*unsafe.Pointer)(d.address) = nil }

// clearSlice sets a slice to nil. All slices have the same header.
func (d destination) clearSlice() { *(*[]byte)(d.address) = nil }

// setAny sets an interface without methods. All of these have the same layout, whatever their names.
func (d destination) setAny(value any) { *(*any)(d.address) = value }

// setBits sets a bool or number of this many bytes. A stored Bool has one bit, so it is 0 or 1.
func (d destination) setBits(bits uint64, size uintptr) {
	switch size {
	case 8:
		*(*uint64)(d.address) = bits
	case 4:
		*(*uint32)(d.address) = uint32(bits)
	case 2:
		*(*uint16)(d.address) = uint16(bits)
	default:
		*(*uint8)(d.address) = uint8(bits)
	}
}

// follow returns the destination behind the pointer at d, and allocates it if that is nil. It writes the pointer as a
// pointer, so the garbage collector sees it.
func (d destination) follow(p *plan) (destination, error) {
	pointer := (*unsafe.Pointer)(d.address)
	if *pointer == nil {
		if p.isUnexported {
			return destination{}, fmt.Errorf(
				"hollowcast: cannot set the embedded %v; export that type, or embed it without a pointer", p.typ)
		}
		*pointer = reflect.New(p.typ.Elem()).UnsafePointer()
	}
	return destination{*pointer}.field(p.offset), nil
}

// resetList gives the slice or array at d elements that are zero. It returns the first, and how many of count have
// room. Like encoding/json, it reuses the capacity of a slice.
func (d destination) resetList(p *plan, count int) (first destination, length int) {
	if p.action == fillArray {
		d.value(p.typ).SetZero()
		return d, min(count, p.typ.Len())
	}
	// All slices have the same header. The type of the elements matters only if there are some.
	if texts := (*[]string)(d.address); count == 0 || p.element.action == copyText && count > cap(*texts) {
		*texts = make([]string, count)
		return destination{unsafe.Pointer(unsafe.SliceData(*texts))}, count
	}
	slice := d.value(p.typ)
	if count <= slice.Cap() {
		slice.SetLen(count)
		slice.Clear()
	} else {
		slice.SetZero()
		slice.Grow(count)
		slice.SetLen(count)
	}
	return destination{slice.UnsafePointer()}, count
}
