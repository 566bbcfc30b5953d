package hollowcast

import (
	"cmp"
	"encoding"
	"encoding/json"
	"fmt"
	"reflect"
	"strconv"

	"hollowcast/internal/exactjson"
	"hollowcast/internal/jsonfields"
)

// Decode copies the record into a struct or map, by the rules of [json.Unmarshal], but it never invents a value.
//
// Pointers, slices, maps, interfaces and types such as sql.NullInt64 are optional: they become nil or invalid if their
// field is null, or if the version lacks it. For all other types, a field that the version lacks is an [ErrInvalid]. So
// is a null, except in a string, which becomes empty. No field keeps the value that the target had before.
//
// An integer that a float would round, a number that would become 0 in a float32, and a duration beyond ±292 years are
// an [ErrInvalid] too. An interface gets an integer as a float64 if that is exact, and otherwise as an int64 or uint64.
//
// A [time.Time] or [time.Duration] gets what [Value.Time] or [Value.Duration] returns, if the field has such a logical
// type. A [time.Time] also reads a plain text with a date, or with a timestamp without a zone, as UTC. A float can get
// NaN and the infinities, and a map can get a list with the logical type map(entries). Types such as
// sql.NullString, those of pgx, UUIDs and decimals are read as the producer writes them.
//
// It reads only the fields that a struct has. Short strings of one record share their memory, up to 512 bytes.
// If it notices that a packed row is damaged, it returns [ErrCorrupt].
func (r Record) Decode(target any) error {
	pointer := reflect.ValueOf(target)
	if pointer.Kind() != reflect.Pointer || pointer.IsNil() || r.layout == nil {
		return json.Unmarshal([]byte("null"), target)
	}
	value := pointer.Elem()
	plan := r.layout.planFor(value.Type())
	if r.isPacked() {
		return plan.runPacked(r, value)
	}
	return plan.run(r.asValue(plan.stored), value)
}

// decoder is a slow step of a [plan]. It copies a plain value that is not null into an addressable target. Like
// encoding/json, it goes on after an error, and returns the first.
type decoder func(v Value, target reflect.Value) error

// throughJSON decodes all that has no direct way, and words the errors for values that do not fit.
func throughJSON(v Value, target reflect.Value) error {
	text, err := v.MarshalJSON()
	if err != nil {
		return err
	}
	return json.Unmarshal(text, target.Addr().Interface())
}

func decodeStoredJSON(v Value, target reflect.Value) error {
	// An interface may hold a pointer to the real target.
	if target.Kind() != reflect.Interface || target.Elem().Kind() != reflect.Pointer {
		target.SetZero()
	}
	return exactjson.Unmarshal(v.Bytes(), target.Addr().Interface())
}

// decoderOf lets a slow step decode what it contains. A single number or text needs no filler.
func decoderOf(stored *valueType, typ reflect.Type) decoder {
	switch p := planOf(stored, typ); {
	case p.decode != nil:
		return p.decode
	case p.action == copyBits:
		return func(v Value, target reflect.Value) error { destinationOf(target).setBits(v.bits, p.size); return nil }
	case p.action == resizeInteger:
		return func(v Value, target reflect.Value) error { return setInteger(p, v, destinationOf(target)) }
	case p.action == copyText:
		return decodeString
	default:
		return p.run
	}
}

// orNull extends a decoder to the nulls in maps.
func orNull(decode decoder) decoder {
	return func(v Value, target reflect.Value) error {
		if v.IsNull() {
			return decodeNull(target)
		}
		return decode(v, target)
	}
}

// anyDecoder chooses the Go type as encoding/json does, but rounds no integer.
func anyDecoder(stored *valueType) decoder {
	typ := reflect.TypeFor[map[string]any]()
	if stored.kind == kindList && !stored.isMap("map") {
		typ = reflect.TypeFor[[]any]()
	}
	decode := decoderOf(stored, typ)
	return func(v Value, target reflect.Value) error {
		var result any
		var err error
		switch kind := stored.kind; {
		case target.Elem().Kind() == reflect.Pointer:
			return throughJSON(v, target)
		case kind == kindList || kind == kindStruct:
			inner := reflect.New(typ).Elem()
			err = decode(v, inner)
			result = inner.Interface()
		case kind == kindInt || kind == kindUint:
			if v.fitsFloat(float64Digits) {
				result = v.Float()
			} else {
				result = v.Any()
			}
		case kind == kindText:
			result = v.Text()
		case kind == kindBool || kind == kindFloat && stored.width == 64:
			result = v.Any()
		default:
			return throughJSON(v, target)
		}
		destinationOf(target).setAny(result)
		return err
	}
}

// membersDecoder reads a record into a map.
func membersDecoder(members []member, typ reflect.Type) decoder {
	decoders, setKey := make([]decoder, len(members)), keyDecoder(typ.Key())
	for at, member := range members {
		decoders[at] = decoderOf(member.typ, typ.Elem())
	}
	return func(v Value, target reflect.Value) error {
		// Wide records are often sparse.
		filler := newMapFiller(target, min(len(members), 32), setKey)
		for at, member := range members {
			if value := member.of(v.Record()); !value.IsNull() {
				filler.add(member.name, value, decoders[at])
			}
		}
		return filler.err
	}
}

// entriesDecoder reads a stored map into a map or struct.
func entriesDecoder(stored *valueType, typ reflect.Type) decoder {
	entry := stored.layout
	if len(entry.slots) < 2 {
		return throughJSON
	}
	key, value := entry.slots[0], entry.slots[1]
	if typ.Kind() == reflect.Map {
		decode, setKey := orNull(decoderOf(value.typ, typ.Elem())), keyDecoder(typ.Key())
		return func(v Value, target reflect.Value) error {
			filler := newMapFiller(target, v.Len(), setKey)
			for at := range v.Len() {
				entry := v.At(at).Record()
				filler.add(entry.read(key).String(), entry.read(value), decode)
			}
			return filler.err
		}
	}
	fields := jsonfields.Visible(typ)
	plans := make([]*plan, len(fields))
	for at, field := range fields {
		plans[at] = structPlan(stored, typ, []step{newStep(entry, member{slot: value}, typ, field)})
	}
	return func(v Value, target reflect.Value) (first error) {
		target.SetZero()
		isFound := make([]bool, len(fields))
		for entry := range v.All() {
			if at := fieldNamed(fields, entry.Record().read(key).Text()); at >= 0 {
				isFound[at], first = true, cmp.Or(first, plans[at].run(entry, target))
			}
		}
		for at, field := range fields {
			if field.IsRest {
				return &failure{ErrInvalid, "hollowcast: " + restProblem(field, typ)}
			} else if first == nil && !isFound[at] && !field.MayLack && !field.IsOpaque &&
				nullRuleOf(field.Type) == refusesNull {
				first = &valueError{problem: fmt.Sprintf("has no entry %s; use *%v instead", field.Name, field.Type)}
			}
		}
		return first
	}
}

// mapFiller adds entries to a map, and keeps the first error.
type mapFiller struct {
	target, key, element reflect.Value
	setKey               func(string, reflect.Value) error
	err                  error
}

func newMapFiller(target reflect.Value, size int, setKey func(string, reflect.Value) error) mapFiller {
	typ := target.Type()
	target.Set(reflect.MakeMapWithSize(typ, size))
	return mapFiller{target, reflect.New(typ.Key()).Elem(), reflect.New(typ.Elem()).Elem(), setKey, nil}
}

func (m *mapFiller) add(name string, v Value, decode decoder) {
	err := m.setKey(name, m.key)
	if err == nil {
		m.element.SetZero()
		err = decode(v, m.element)
		m.target.SetMapIndex(m.key, m.element)
	}
	if m.err == nil {
		m.err = err
	}
}

// keyDecoder converts a name to the key of a map.
func keyDecoder(typ reflect.Type) func(string, reflect.Value) error {
	hasText := jsonfields.Implements[encoding.TextUnmarshaler](typ)
	return func(name string, key reflect.Value) error {
		switch {
		case hasText:
			key.SetZero()
			return key.Addr().Interface().(encoding.TextUnmarshaler).UnmarshalText([]byte(name))
		case key.Kind() == reflect.String:
			key.SetString(name)
			return nil
		case key.CanInt():
			if number, err := strconv.ParseInt(name, 10, typ.Bits()); err == nil {
				key.SetInt(number)
				return nil
			}
		case key.CanUint():
			if number, err := strconv.ParseUint(name, 10, typ.Bits()); err == nil {
				key.SetUint(number)
				return nil
			}
		}
		return &json.UnmarshalTypeError{Value: "key " + name, Type: typ}
	}
}
