package hollowcast

import (
	"encoding"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"hollowcast/internal/jsonfields"
	"hollowcast/internal/scalar"
)

// RequireStruct refuses versions that [TableOf] cannot read into T: the type is missing, a field that is not optional
// (see [Record.Decode]) is missing or no longer populated, or a field is stored as a type that never fits its Go type,
// such as a text for an int. It also refuses a field that only differs from a stored name in its underscores, hyphens
// or spaces, and so needs a tag, and fields that hide each other by having the same name. The error names the field and
// the remedy.
//
// No single value refuses a version: a read can still fail for a null, for a number that is too large, or in a type's
// own UnmarshalJSON.
func RequireStruct[T any](typeName string) Option {
	return requirement(func(next *State) error {
		table := next.Table(typeName)
		if table == nil {
			return fmt.Errorf("it has no type %s", typeName)
		}
		check := structCheck{table: table, unfilled: setOf(next.unfilled), seen: map[typePair]bool{}}
		return check.plan(table.layout.planFor(reflect.TypeFor[T]()), typeName)
	})
}

// structCheck searches the plans that reads will use for a step that fails on any value (keeps semantics 38).
// Compiling these plans also names their fields to the agent.
type structCheck struct {
	table    *Table
	unfilled map[string]bool
	// seen ends the search in types that contain themselves.
	seen map[typePair]bool
	// path leads from a record to the values that are being checked.
	path []member
	// isOptional is set if a record need not have these values.
	isOptional bool
}

func (c structCheck) inside(field member) structCheck {
	c.path = append(slices.Clip(c.path), field)
	return c
}

type typePair struct {
	stored *valueType
	typ    reflect.Type
}

// plan checks the values of a stored field, whose name is place.
func (c structCheck) plan(p *plan, place string) error {
	switch p = p.resolved(); {
	case p.isUnexported:
		return fmt.Errorf("%s cannot be read into the embedded %v; export that type, or embed it without a pointer",
			place, p.typ)
	case p.element != nil:
		return c.plan(p.element, place)
	case p.isQuoted && !p.stored.isStringInJSON() && !jsonfields.IsMarshaler(jsonfields.Pointee(p.typ)):
		return fmt.Errorf("%s is stored as %s, not as a string; remove the option string from the field's tag",
			place, p.stored.name)
	case p.isQuoted || c.seen[typePair{p.stored, p.typ}]:
		return nil
	}
	c.seen[typePair{p.stored, p.typ}] = true
	switch p.action {
	case fillStruct:
		return c.members(p)
	case callDecoder:
		return c.decoder(p.stored, p.typ, place)
	default:
		return nil
	}
}

func (c structCheck) members(p *plan) error {
	stored := p.stored.layout
	for _, step := range p.steps {
		from := step.from
		if !c.isUnfilled(stored, from) {
			inner := c.inside(from)
			inner.isOptional = c.isOptional || !step.isNeeded()
			if err := inner.plan(step.plan, step.place); err != nil {
				return err
			}
		}
	}
	fields, members := jsonfields.Visible(p.typ), stored.members()
	for _, member := range members {
		if fieldNamed(fields, member.name) < 0 && !c.isUnfilled(stored, member) {
			if err := checkRivals(p.typ, member.name, stored.nameOf(member)); err != nil {
				return err
			}
		}
	}
	withoutSeparators := strings.NewReplacer("_", "", "-", "", " ", "").Replace
	for _, field := range unmatchedFields(fields, members) {
		for _, member := range members {
			isSimilar := strings.EqualFold(withoutSeparators(member.name), withoutSeparators(field.Name))
			if isSimilar && fieldNamed(fields, member.name) < 0 && !c.isUnfilled(stored, member) {
				return fmt.Errorf("the field %s of %v does not read %s; give it the tag `json:%q`",
					field.Declared.Name, p.typ, stored.nameOf(member), member.name)
			}
		}
	}
	if p.gaps != nil && p.gaps.missing != "" {
		return errors.New(p.gaps.missing)
	}
	return c.populated(p)
}

// populated fails if the version has no values for a field that is not optional.
func (c structCheck) populated(p *plan) error {
	steps := slices.Clone(p.steps)
	for _, number := range p.numbers {
		steps = append(steps, *number.step)
	}
	for _, own := range steps {
		hasValues := func(twin step) bool {
			return twin.name == own.name && (!c.unfilled[twin.place] || !c.table.lacksValues(c.inside(twin.from).path))
		}
		if own.isNeeded() && !own.hasTwin && !c.isOptional {
			p.stored.layout.noteNeed(own.from.name, needsValues)
		}
		if own.isNeeded() && !slices.ContainsFunc(steps, hasValues) {
			return fmt.Errorf("it does not populate %s, which the field %s of %v needs; restore it in the producer, "+
				"or make the field a pointer", own.place, own.field.Declared.Name, p.typ)
		}
	}
	return nil
}

func (s *step) isNeeded() bool { return nullRuleOf(s.field.Type) != optional && !s.field.MayLack }

// checkRivals takes a name that no field reads. It fails if that is because several fields have the name, since
// encoding/json then ignores them all.
func checkRivals(typ reflect.Type, name, place string) error {
	var rivals []string
	for _, field := range jsonfields.All(typ) {
		if !field.IsSkipped && !field.IsOpaque && strings.EqualFold(field.Name, name) {
			var path []string
			for depth := range field.Index {
				path = append(path, typ.FieldByIndex(field.Index[:depth+1]).Name)
			}
			rivals = append(rivals, strings.Join(path, "."))
		}
	}
	if len(rivals) < 2 {
		return nil
	}
	return fmt.Errorf("the fields %s of %v have the same name, so none of them reads %s; keep one, and give the "+
		"others another name or the tag `json:\"-\"`", strings.Join(rivals, " and "), typ, place)
}

func (c structCheck) isUnfilled(owner *layout, field member) bool {
	return c.unfilled[owner.nameOf(field)]
}

// nameOf returns the name that lists of unfilled fields have for a member.
func (l *layout) nameOf(field member) string { return l.name + "." + l.prefix + field.name }

// decoder checks a slow step of a plan. It gives the methods of a type the benefit of the doubt.
func (c structCheck) decoder(stored *valueType, typ reflect.Type, place string) error {
	form, hasText := scalar.Of(typ), jsonfields.Implements[encoding.TextUnmarshaler](typ)
	var fits bool
	switch {
	case stored.kind == kindUnknown || stored.kind == kindText && stored.label == "json":
		fits = true
	case typ == reflect.TypeFor[time.Time]():
		fits = stored.kind == kindText
	case logicalDecoder(stored, typ) != nil, jsonfields.ReadsJSON(typ),
		hasText && stored.isStringInJSON():
		fits = true
	case formDecoder(stored, typ, form) != nil:
		if fits = form.Label == "decimal" && form.Content == nil; !fits {
			return c.plan(planOf(stored, form.Type), place)
		}
	case hasText:
		fits = false
	case typ.Kind() == reflect.Map && stored.kind == kindStruct:
		return c.mapValues(stored.layout, typ.Elem())
	case typ.Kind() == reflect.Map && (stored.isMap("map") || stored.isMap("map(entries)")):
		entry := stored.element.layout.slots
		if len(entry) >= 2 {
			return c.inside(member{slot: entry[1]}).plan(planOf(entry[1].typ, typ.Elem()), "a value of "+place)
		}
		fits = true
	default:
		fits = kindsFit(stored, typ)
	}
	if fits {
		return nil
	}
	return fmt.Errorf("%s is stored as %s, which cannot be read as %v; change the type of the struct's field",
		place, stored.spelling(), typ)
}

// mapValues checks a struct that is read into a map.
func (c structCheck) mapValues(stored *layout, element reflect.Type) error {
	for _, member := range stored.members() {
		if !c.isUnfilled(stored, member) {
			if err := c.inside(member).plan(planOf(member.typ, element), stored.nameOf(member)); err != nil {
				return err
			}
		}
	}
	return nil
}

// kindsFit tells whether any value of a stored type can be read into a type without methods, by the rules of JSON.
func kindsFit(stored *valueType, typ reflect.Type) bool {
	switch zero := reflect.Zero(typ); {
	case zero.CanInt() || zero.CanUint() || zero.CanFloat():
		return stored.isNumber()
	case typ == reflect.TypeFor[json.Number]():
		return stored.isNumber() || stored.kind == kindText
	}
	switch typ.Kind() {
	case reflect.Interface:
		return typ.NumMethod() == 0
	case reflect.String:
		return stored.isStringInJSON()
	case reflect.Slice:
		return typ.Elem().Kind() == reflect.Uint8 && stored.isStringInJSON()
	case reflect.Array:
		return stored.kind == kindText && stored.label == "uuid" && scalar.IsBareUUID(typ)
	case reflect.Struct, reflect.Map:
		return stored.kind == kindVoid || stored.isMap("map")
	default:
		return false
	}
}

func (t *valueType) isStringInJSON() bool {
	return t.kind == kindText || t.kind == kindData || t.kind == kindEnum
}
