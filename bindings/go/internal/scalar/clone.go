package scalar

import (
	"reflect"
	"runtime"
	"strings"
	"time"
	"unsafe"
)

// deepest ends the copying of a value that contains itself.
const deepest = 16

// Clone returns an addressable deep copy of a value, without letting the original escape. It fails for maps, channels
// and functions.
//
// If a lookup called a method of its argument, the compiler would move the keys of all lookups to the heap, also plain
// numbers and texts. So methods are called on this copy.
func Clone(value reflect.Value) (reflect.Value, bool) {
	copied := reflect.New(value.Type()).Elem()
	return copied, clone(copied, value, 0)
}

func clone(to, from reflect.Value, depth int) bool {
	// Only its address makes an unexported field settable. The memory is new, and keeps its type.
	if !to.CanSet() {
		to = reflect.NewAt(to.Type(), to.Addr().UnsafePointer()).Elem()
	}
	switch kind := from.Kind(); {
	case depth > deepest:
		return false
	case kind == reflect.Bool:
		to.SetBool(from.Bool())
	case from.CanInt():
		to.SetInt(from.Int())
	case from.CanUint():
		to.SetUint(from.Uint())
	case from.CanFloat():
		to.SetFloat(from.Float())
	case from.CanComplex():
		to.SetComplex(from.Complex())
	case kind == reflect.String:
		to.SetString(strings.Clone(from.String()))
	case to.Type() == reflect.TypeFor[*time.Location]():
		share(to, from)
	case kind == reflect.Struct && to.Type().PkgPath() == "unique":
		share(to.Field(0), from.Field(0))
	case kind == reflect.Struct:
		for at := range from.NumField() {
			if !clone(to.Field(at), from.Field(at), depth+1) {
				return false
			}
		}
	case kind != reflect.Array && from.IsNil():
	case kind == reflect.Array || kind == reflect.Slice:
		if kind == reflect.Slice {
			to.Set(reflect.MakeSlice(to.Type(), from.Len(), from.Len()))
		}
		for at := range from.Len() {
			if !clone(to.Index(at), from.Index(at), depth+1) {
				return false
			}
		}
	case kind == reflect.Pointer:
		to.Set(reflect.New(to.Type().Elem()))
		return clone(to.Elem(), from.Elem(), depth+1)
	case kind == reflect.Interface:
		inner := reflect.New(from.Elem().Type()).Elem()
		ok := clone(inner, from.Elem(), depth+1)
		to.Set(inner)
		return ok
	default:
		return false
	}
	return true
}

// share copies a pointer whose identity matters, and hides that from escape analysis. That is safe for the zones that
// the package time makes and for the handles of the package unique: they are never on a stack, so they do not move.
func share(to, from reflect.Value) {
	address := uintptr(from.UnsafePointer())
	*(*unsafe.Pointer)(to.Addr().UnsafePointer()) = *(*unsafe.Pointer)(unsafe.Pointer(&address))
	runtime.KeepAlive(from)
}
