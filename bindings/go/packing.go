package hollowcast

import (
	"fmt"
	"os"
	"runtime"
	"slices"
	"strings"
	"weak"

	"hollowcast/internal/lines"
)

// packedRowsFeature is the feature of agents and views that [Packed] needs.
const packedRowsFeature = "packed-rows"

// Packed chooses packed rows, which take less memory and give the same answers. The default is the variable
// HOLLOWCAST_PACKED, or else the setting of the agent, or else whether the dataset has packed snapshots. The state
// directory must be on a disk.
//
// Without packed snapshots, the consumer starts with plain rows while the agent packs them; see [Consumer.Packing]. A
// list is unpacked each time that its field is read.
func Packed(isPacked bool) Option { return func(all *options) { all.packed = &isPacked } }

// Packing returns "packing" until the plain rows have left memory, and then "packed". Without packed rows, it is "".
func (c *Consumer) Packing() (packing string) {
	c.update(func() { packing = c.packing })
	return packing
}

// choosePacking reads the variable here, because a sidecar has other variables than this program.
func (o *options) choosePacking() error {
	switch value := os.Getenv("HOLLOWCAST_PACKED"); {
	case o.packed != nil && *o.packed:
		o.hello += lines.Format("needs", packedRowsFeature) + "packed yes\n"
	case o.packed != nil || slices.Contains([]string{"0", "false", "no", "off"}, strings.ToLower(value)):
		o.hello += "packed no\n"
	case slices.Contains([]string{"1", "true", "yes", "on"}, strings.ToLower(value)):
		o.hello += "packed yes\n"
	case value != "":
		return &failure{ErrInvalid, fmt.Sprintf("HOLLOWCAST_PACKED is %q; set it to true or false", value)}
	}
	return nil
}

// pack makes a part read the packed section at its place.
func (p *part) pack() {
	if file := p.first.file; file.packed == nil {
		file.packed = openPacked(file.bytes, p.first.at, uint64(p.count), p.first.shape)
	}
	p.first.at, p.first.shape = firstPacked, shape{pointers: 1}
}

// oldFiles are the files that a state with packed rows has replaced: plain shards, and what was compacted. The program
// may keep records of them for ever, and the agent cannot take a page out of memory while a process has it in its page
// tables.
type oldFiles []weak.Pointer[mapping]

// smallFile is the size up to which a file is left to the garbage collector. Each version replaces some of them.
const smallFile = 32 << 10

// replace adds the files that a state with packed rows no longer has, and unloads all. A rollback can need one again.
func (f *oldFiles) replace(old, next *State) {
	*f = slices.DeleteFunc(*f, func(known weak.Pointer[mapping]) bool {
		file := known.Value()
		return file == nil || next.files[file.name] == file
	})
	if old != nil && next.hasPackedRows {
		for name, file := range old.files {
			if len(file.bytes) > smallFile && next.files[name] != file {
				*f = append(*f, weak.Make(file))
			}
		}
	}
	f.unload()
}

// unload leaves the files mapped, so their records stay valid.
func (f *oldFiles) unload() {
	*f = slices.DeleteFunc(*f, func(known weak.Pointer[mapping]) bool {
		file := known.Value()
		if file != nil {
			unload(file.bytes)
		}
		runtime.KeepAlive(file)
		return file == nil
	})
}
