package hollowcast

import (
	"fmt"
	"reflect"
)

// Derive computes a value of the program, such as a cache, before each switch to another version. [Derived] returns it
// from that version's state, so a request never sees the one without the other. Each Derive needs a type of its own.
//
// compute gets the previous value and its state, which are zero and nil at the start. It must not modify that value,
// because requests still read it. It runs after [Accept], in the order of the options, and also on the way back to an
// older version. Like a listener, it must not wait for Refresh, Pin or Unpin. After an error or a panic, the consumer
// keeps its version. It tries again after a pause, and at once after Refresh or a new pin.
//
// A [Record] in the value keeps the files of its version mapped, so store keys or decoded structs.
func Derive[T any](compute func(previous T, old, next *State) (T, error)) Option {
	added := derivation{reflect.TypeFor[T](), func(old, next *State) (any, error) {
		previous, _ := Derived[T](old)
		return compute(previous, old, next)
	}}
	return func(all *options) { all.derivations = append(all.derivations, added) }
}

// Derived returns the value that the option [Derive] has computed for a state, or [ErrInvalid] if there is none of this
// type. The nil state that a listener gets at the start has the zero value.
func Derived[T any](state *State) (value T, err error) {
	if state == nil {
		return value, nil
	}
	derived, ok := state.derived[reflect.TypeFor[T]()]
	if !ok {
		return value, mistake("the state has no derived %v; pass Derive with this type to Open, "+
			"and mind that it runs after Accept and after earlier Derive options", reflect.TypeFor[T]())
	}
	// Only a nil interface fails this assertion.
	value, _ = derived.(T)
	return value, nil
}

// derivation is an option [Derive].
type derivation struct {
	typ     reflect.Type
	compute func(old, next *State) (any, error)
}

// run adds the value to a state that the consumer does not show yet.
func (d derivation) run(old, next *State) (err error) {
	defer func() {
		if problem := recover(); problem != nil {
			err = fmt.Errorf("deriving %v panicked: %v", d.typ, problem)
		}
	}()
	value, err := d.compute(old, next)
	if err != nil {
		return fmt.Errorf("deriving %v failed: %w", d.typ, err)
	}
	if next.derived == nil {
		next.derived = map[reflect.Type]any{}
	}
	next.derived[d.typ] = value
	return nil
}
