package hollowcast

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"hollowcast/internal/lines"
)

// Option is a setting of [Open].
type Option func(*options)

type options struct {
	// hello has the lines that each agent gets.
	hello     string
	pinned    uint64
	hasPart   bool
	packed    *bool
	caseless  []string
	socket    string
	program   string
	arguments []string
	tests     []func(old, next *State) error
	onChange  []func(old, next *State)
	onFailure []func(error)

	stateDirectory, metricsName string
	leavesOnSignal              bool
	// requirements are also among the tests.
	requirements []func(next *State) error
	derivations  []derivation
	// tick is a second, except in tests.
	tick time.Duration
}

func newOptions(url string, given []Option) *options {
	all := &options{
		hello:   "hello 1\n" + lines.Format("dataset", url) + lines.Format("program", build()),
		socket:  os.Getenv("HOLLOWCAST_AGENT"),
		program: cmp.Or(os.Getenv("HOLLOWCAST_PROGRAM"), "hollowcast"),
		tick:    time.Second,
	}
	// A sidecar has other variables than this program.
	for verb, name := range map[string]string{"ring": "HOLLOWCAST_RING", "host": "HOLLOWCAST_HOST"} {
		if value := os.Getenv(name); value != "" {
			all.hello += lines.Format(verb, value)
		}
	}
	for _, option := range given {
		option(all)
	}
	if all.metricsName == "" {
		all.hello += "metrics\n"
	} else {
		all.hello += lines.Format("metrics", all.metricsName)
	}
	return all
}

// build returns a text that changes when the executable of this process is replaced.
func build() string {
	path, _ := os.Executable()
	info, err := os.Stat(path)
	if err != nil {
		return ""
	}
	return fmt.Sprint(info.Size(), "-", info.ModTime().UnixMilli())
}

func say(verb string, texts ...string) Option {
	return func(all *options) { all.hello += lines.Format(verb, texts...) }
}

// Name joins the fleet under the name of the program, which all its instances share.
//
// A member reports its version and its trouble, and rollouts count it. If its process dies twice within a minute of
// showing a version, it starts with the version before. Every end without [Consumer.Close] is a death;
// see [LeaveOnSignal].
func Name(name string) Option { return say("name", name) }

// Ring sets the part of the fleet that the consumer belongs to. The default is the variable HOLLOWCAST_RING.
func Ring(ring string) Option { return say("ring", ring) }

// Types loads only these types, and fetches nothing of the others.
func Types(names ...string) Option {
	return func(all *options) {
		for _, name := range names {
			say("type", name)(all)
		}
	}
}

// Poll sets the time between two looks at the store. The default is 10 s.
func Poll(interval time.Duration) Option {
	return say("poll", strconv.FormatInt(interval.Milliseconds(), 10))
}

// Pace sets the shortest time between two new versions. By default there is none. Pins, take-backs, waits for a
// position and [Consumer.Refresh] are not paced.
func Pace(shortest time.Duration) Option {
	return say("pace", strconv.FormatInt(max(shortest.Milliseconds(), 0), 10))
}

// Pinned starts at a version and stays there, as after [Consumer.Pin].
func Pinned(version uint64) Option { return func(all *options) { all.pinned = version } }

// HashIndex declares an [Index] that finds all records with equal values. Fields are dotted names, also through lists.
//
// They may follow up to eight references, as "source.maintainer.name" does, but all fields must lie behind the same
// ones. The field "summary:words" declares an index for [Search.Words].
func HashIndex(name, typeName string, fields ...string) Option {
	return say("index", append([]string{name, "hash", typeName}, fields...)...)
}

// UniqueIndex is like [HashIndex], and refuses versions in which two records have the same values.
func UniqueIndex(name, typeName string, fields ...string) Option {
	return say("index", append([]string{name, "unique", typeName}, fields...)...)
}

// SortedIndex is like [HashIndex], and finds ranges and prefixes as well.
func SortedIndex(name, typeName string, fields ...string) Option {
	return say("index", append([]string{name, "sorted", typeName}, fields...)...)
}

// IntervalIndex declares an index of [Intervals]. Two fields are the first and the last value, which both belong to the
// interval: numbers, times, texts or addresses. A null end is open. One field is a network, or a text that is a prefix.
//
// Fields that must be equal come first, and ":exclusive" excludes a start or an end: "sku", "from", "until:exclusive"
// is asked with [Intervals.GetFor]. After such fields, a network is "FIELD:network" and a prefix "FIELD:prefix".
func IntervalIndex(name, typeName string, fields ...string) Option {
	return func(all *options) {
		say("needs", "intervals")(all)
		say("index", append([]string{name, "interval", typeName}, fields...)...)(all)
	}
}

// IgnoreCase makes the indexes with these names ignore letter case in texts, by Unicode's simple case folding.
func IgnoreCase(names ...string) Option {
	return func(all *options) {
		for _, name := range names {
			all.hello += lines.Format("needs", "ignore-case") + lines.Format("ignore-case", name)
		}
		all.caseless = append(all.caseless, names...)
	}
}

// check finds a name in [IgnoreCase] that no index has, which the agent would skip, and a type that is derived twice.
func (o *options) check() error {
	for at, later := range o.derivations {
		if slices.ContainsFunc(o.derivations[:at], func(earlier derivation) bool { return earlier.typ == later.typ }) {
			return mistake("two options Derive compute a %v; give each result a type of its own", later.typ)
		}
	}
	for _, name := range o.caseless {
		if !strings.Contains(o.hello, "\n"+strings.Replace(lines.Format("index", name), "\n", " ", 1)) {
			return &failure{ErrInvalid, fmt.Sprintf("IgnoreCase names the index %q, but no option declares it", name)}
		}
	}
	return nil
}

// Accept adds a test that each version must pass before [Consumer.State] returns it. An error or a panic refuses the
// version: the old state stays in use, the fleet learns the reason, and a rollout is aborted.
//
// old is nil at the start and on the way to an older version. [State.UnfilledFields] tells which fields are not filled.
func Accept(test func(old, next *State) error) Option {
	return func(all *options) { all.tests = append(all.tests, test) }
}

// requirement is a test that also names the fields that the program needs.
func requirement(test func(next *State) error) Option {
	return func(all *options) {
		Accept(func(_, next *State) error { return test(next) })(all)
		all.requirements = append(all.requirements, test)
	}
}

// Require refuses versions that lack a type or one of these fields, that no longer populate a field, or in which it has
// another type. The map has dotted names, and types as `hollowcast publish` prints them or its --column takes them:
// "Int64", "List(Text)", "timestamp", "decimal(9,2)". A field with a logical type also has its stored type. A "?" does
// not count. "Text -> Brand" also requires that the field is a reference to that type.
//
// To check the struct that you read the records into, use [RequireStruct].
func Require(typeName string, fields map[string]string) Option {
	return requirement(func(next *State) error {
		table := next.Table(typeName)
		if table == nil {
			return fmt.Errorf("it has no type %s", typeName)
		}
		for _, name := range slices.Sorted(maps.Keys(fields)) {
			path := table.layout.named(name)
			if path == nil {
				return fmt.Errorf("%s has no field %s", typeName, name)
			}
			noteRead(path...)
			found := path[len(path)-1]
			spelling, target, isReference := strings.Cut(fields[name], "->")
			if target = strings.TrimSpace(target); !found.typ.isSpelled(spelling) {
				return fmt.Errorf("%s.%s is %s, but the program expects %s", typeName, name, found.typ.spelling(), fields[name])
			} else if isReference && found.typ.references != target {
				return fmt.Errorf("%s.%s is a reference to %s, but the program expects one to %s", typeName, name,
					cmp.Or(found.typ.references, "nothing"), target)
			}
			var members []member
			for _, field := range path {
				field.owner.noteNeed(field.name, needsValues)
				members = append(members, member{slot: field})
				if slices.Contains(next.unfilled, field.owner.name+"."+field.name) && table.lacksValues(members) {
					return fmt.Errorf("it does not populate %s.%s; restore the field in the producer, or leave it out of Require",
						typeName, name)
				}
			}
		}
		return nil
	})
}

// OnChange calls a function after the consumer has moved to another version. old is nil at the start.
// [Table.ChangesSince] tells which records differ.
//
// The function delays the next version, so it must not wait for Refresh, Pin or Unpin. A panic is logged.
func OnChange(listener func(old, next *State)) Option {
	return func(all *options) { all.onChange = append(all.onChange, listener) }
}

// OnFailure calls a function when a refresh has failed or the agent is lost. The consumer keeps its state and tries
// again. Without this option, failures go to [log/slog].
func OnFailure(listener func(error)) Option {
	return func(all *options) { all.onFailure = append(all.onFailure, listener) }
}

// StateDirectory sets the folder in which a child agent keeps its files. The default is HOLLOWCAST_STATE_DIR, or else a
// folder in the user's cache. An agent on a socket has its own.
func StateDirectory(path string) Option { return func(all *options) { all.stateDirectory = path } }

// Agent makes the consumer use a child even if HOLLOWCAST_AGENT is set, with further arguments such as "--log".
// Other users can see arguments, so pass a bus with a password in HOLLOWCAST_BUS.
// If program is "", it is HOLLOWCAST_PROGRAM, or else hollowcast in the PATH.
func Agent(program string, arguments ...string) Option {
	return func(all *options) {
		all.socket, all.program, all.arguments = "", cmp.Or(program, all.program), arguments
	}
}
