package producer

import (
	"fmt"
	"reflect"
	"slices"
	"strconv"

	"hollowcast"
	"hollowcast/internal/jsonfields"
)

// Option gives [Publish] records or a setting. Most settings are flags of `hollowcast publish`, whose help has more.
type Option func(*cycle)

// Arguments passes further arguments to `hollowcast publish`, such as "--max-change=20%" or "--wait".
// [Publish] refuses --column, because the structs decide the types of their fields.
func Arguments(arguments ...string) Option {
	return func(c *cycle) { c.arguments = append(c.arguments, arguments...) }
}

func flag(text string) Option {
	return func(c *cycle) {
		if !slices.Contains(c.arguments, text) {
			c.arguments = append(c.arguments, text)
		}
	}
}

// Program sets the path of the program. The default is HOLLOWCAST_PROGRAM, or else hollowcast in the PATH.
func Program(path string) Option { return func(c *cycle) { c.program = path } }

// StateDirectory sets the folder that keeps the newest version between cycles. The default is HOLLOWCAST_STATE_DIR.
func StateDirectory(path string) Option { return func(c *cycle) { c.stateDirectory = path } }

// Like takes the schema of the types that generated code reads from that code, and not from the structs.
func Like(expected *hollowcast.Expectation) Option { return func(c *cycle) { c.expected = expected } }

// Key sets the key of the type T, for structs that cannot get a tag: Key[User]("ID"). It takes the stored names of the
// fields or their names in Go, and prevails over tags.
func Key[T any](field string, further ...string) Option {
	return func(c *cycle) { c.keys[jsonfields.Pointee(reflect.TypeFor[T]())] = append([]string{field}, further...) }
}

// IncludeFields publishes all fields of the type T although its MarshalJSON or MarshalText may hide some. T is the type
// of the records, or one within them. A field whose own type has such a method still needs the tag include.
func IncludeFields[T any]() Option {
	return func(c *cycle) { c.included[jsonfields.Pointee(reflect.TypeFor[T]())] = true }
}

// Message says why the version is published.
func Message(why string) Option { return flag("--message=" + why) }

// Tag stores a tag with the version.
func Tag(name, value string) Option { return flag("--tag=" + name + "=" + value) }

// MinCount refuses a version in which a type has fewer records.
func MinCount(typeName string, records uint64) Option {
	return flag(fmt.Sprintf("--min-count=%s=%d", typeName, records))
}

// MaxShrink refuses a version that loses more records than a limit such as "10%", "1000" or "Item=10%".
func MaxShrink(limit string) Option { return flag("--max-shrink=" + limit) }

// MaxRemoved refuses a version that removes more keys than a limit such as "10%", however many it adds.
func MaxRemoved(limit string) Option { return flag("--max-removed=" + limit) }

// Require refuses a version with records that fail a filter, such as "price>0" or "Item:price>0".
func Require(filter string) Option { return flag("--require=" + filter) }

// Unique refuses a version with duplicates in fields such as "title" or "Item:brand,title".
func Unique(fields string) Option { return flag("--unique=" + fields) }

// NoOverlap refuses a version with periods that overlap: "sku,from,to", or "Price:sku,from,until:exclusive".
func NoOverlap(fields string) Option { return flag("--no-overlap=" + fields) }

// NoDangling refuses references to records that do not exist.
func NoDangling() Option { return flag("--no-dangling") }

// AllowShrink allows [All] to remove more than 10 % of the keys of a type, and more than five.
func AllowShrink() Option { return flag("--allow-shrink") }

// AllowEmpty allows [All] to remove all records of a type, and a first version without records.
func AllowEmpty() Option { return flag("--allow-empty") }

// AllowMissing allows the stored fields with these names to lose their values, such as "fax", "size.width" or
// "Item=fax". HOLLOWCAST_ALLOW_MISSING=fax does the same. Without names, structs may lack any field, but a rename and a
// field that becomes nil in all records are still refused.
func AllowMissing(fields ...string) Option {
	return func(c *cycle) {
		if len(fields) == 0 {
			flag("--allow-missing")(c)
		}
		for _, field := range fields {
			flag("--allow-missing=" + field)(c)
		}
	}
}

// KeepType allows a version that adds a type to leave this stored type as it is, because the new one does not replace
// it.
func KeepType(name string) Option { return flag("--keep-type=" + name) }

// DropType removes a stored type with its records.
func DropType(name string) Option { return flag("--drop-type=" + name) }

// AcceptBreak allows structs that do not fit the stored schema. Such a version keeps no records, so it needs all types.
func AcceptBreak() Option { return flag("--accept-break") }

// DryRun runs the checks and publishes nothing.
func DryRun() Option { return flag("--dry-run") }

// PackedSnapshots sets whether snapshots have packed rows, with which hosts start sooner and need less memory. The
// dataset keeps the choice, and a new one is packed.
func PackedSnapshots(arePacked bool) Option { return flag("--packed=" + strconv.FormatBool(arePacked)) }

// HoldBack publishes the version, but keeps consumers at theirs until an operator releases them.
func HoldBack(why string) Option { return flag("--hold-back=" + why) }

// Plan rolls the version out by rings and waits such as "canary:10m,10%:20m,100%".
func Plan(rings string) Option { return flag("--plan=" + rings) }
