package hollowcast

import (
	"encoding/json"
	jsonv2 "encoding/json/v2"
	"fmt"
	"reflect"
	"sync"
	"time"

	"hollowcast/internal/jsonfields"
	"hollowcast/internal/scalar"
)

// nullRule tells what a Go type makes of a value that is not there.
type nullRule uint8

const (
	// refusesNull is for numbers, bools and times, whose zero would pass for a stored value.
	refusesNull nullRule = iota
	// readsNullAsEmpty is for strings and their like. The schema must still have their field.
	readsNullAsEmpty
	// optional is for the types whose zero means null, such as pointers and sql.NullInt64.
	optional
)

var nullRules sync.Map

func nullRuleOf(typ reflect.Type) nullRule {
	rule, ok := nullRules.Load(typ)
	if !ok {
		rule, _ = nullRules.LoadOrStore(typ, findNullRule(typ))
	}
	return rule.(nullRule)
}

func findNullRule(typ reflect.Type) nullRule {
	switch typ.Kind() {
	case reflect.Pointer, reflect.Slice, reflect.Map, reflect.Interface:
		return optional
	case reflect.String:
		return readsNullAsEmpty
	}
	switch zero, ok := storedZero(typ); {
	case ok && zero == nil:
		return optional
	case ok && zero == "":
		return readsNullAsEmpty
	case ok, typ.ConvertibleTo(reflect.TypeFor[time.Time]()), scalar.IsBareUUID(typ):
		return refusesNull
	case typ.Kind() == reflect.Array:
		return min(nullRuleOf(typ.Elem()), readsNullAsEmpty)
	case typ.Kind() != reflect.Struct:
		return refusesNull
	case jsonfields.ReadsJSON(typ):
		// Its method gets the null, and decides.
		return readsNullAsEmpty
	case isOnlyText(typ):
		return refusesNull
	}
	// A null struct is one whose fields are all null.
	for _, field := range jsonfields.Visible(typ) {
		if !field.MayLack && !field.IsOpaque && nullRuleOf(field.Type) == refusesNull {
			return refusesNull
		}
	}
	return readsNullAsEmpty
}

// storedZero returns what the producer stores for the zero of a type, if the type converts itself to a single value.
func storedZero(typ reflect.Type) (single any, ok bool) {
	// A method need not expect the zero of its type.
	defer func() { ok = recover() == nil && ok }()
	zero := reflect.New(typ)
	if form := scalar.Of(typ); form != nil && form.Content != nil {
		return nil, true
	} else if form != nil {
		single, err := form.Get(zero.Elem())
		return single, err == nil
	} else if !jsonfields.IsMarshaler(typ) {
		return nil, false
	}
	text, err := json.Marshal(zero.Interface())
	ok = err == nil && text[0] != '{' && json.Unmarshal(text, &single) == nil
	return single, ok
}

// decodeNull sets an addressable target to null, or fails if its type has none.
func decodeNull(target reflect.Value) error {
	target.SetZero()
	if nullRuleOf(target.Type()) == refusesNull {
		return &valueError{problem: nullProblem(target.Type())}
	}
	switch pointer := target.Addr().Interface(); pointer.(type) {
	case json.Unmarshaler, jsonv2.UnmarshalerFrom:
		return callUnmarshaler(pointer, []byte("null"))
	}
	return nil
}

// valueError is a stored value that its Go type cannot hold. The struct around it adds the name of the field.
type valueError struct{ place, problem string }

func (e *valueError) Error() string { return "hollowcast: " + e.place + " " + e.problem }
func (e *valueError) Unwrap() error { return ErrInvalid }

func nullProblem(typ reflect.Type) string {
	return fmt.Sprintf("has a null, which the type %v cannot hold; use *%[1]v instead", typ)
}

// checkLength fails if an array would lose elements of a list, or would have zeros that the list lacks.
func checkLength(array reflect.Type, count int) error {
	if count == array.Len() || count < array.Len() && nullRuleOf(array.Elem()) != refusesNull {
		return nil
	}
	return &valueError{problem: fmt.Sprintf("has %d elements, which do not fit the type %v; use a slice instead", count, array)}
}
