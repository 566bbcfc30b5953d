package hollowcast

import (
	"reflect"
	"runtime"
	"sync"
)

// filler runs a [plan] on one record. This file reads plain words, and filler_packed.go the bits of a packed row.
//
// Its methods take values that are not null. Like encoding/json, they go on after an error, and return the first.
type filler struct {
	texts textBatch
	// nulls is a stack with the steps that wait for the end of their struct; see [gaps].
	nulls []*step

	// section is the file of a packed row, of which nothing is trusted. It is nil for plain words, which the agent or
	// [Value.check] has verified. Only packed rows need the other fields.
	section *mapping
	// row has the position in the row, and counts the words that were skipped.
	row unpacker
	// budget limits what is decoded. It is negative once the row has proved to be damaged.
	budget int64
	depth  int
	// data is a stack with the data words of the structs that are being read.
	data mapping
	// unpacked has the last value that could not be read in place.
	unpacked RowBuffer
}

var fillers = sync.Pool{New: func() any { return new(filler) }}

// run is the plan as a [decoder].
func (p *plan) run(v Value, target reflect.Value) error {
	switch p = p.resolved(); {
	case p.action == callDecoder:
		return p.decode(v, target)
	case p.action == fillStruct && len(p.steps) == 0 && p.gaps == nil:
		if null := p.setNumbers(v.record(), destinationOf(target)); null != nil {
			return null.refusedNull()
		}
		return nil
	}
	f := fillers.Get().(*filler)
	err := f.value(p, v, destinationOf(target))
	f.finish()
	return err
}

// finish sets the last strings, and returns the filler to its pool. After a panic of a decoder, it is not used again.
func (f *filler) finish() {
	f.texts.flush()
	f.nulls = f.nulls[:0]
	if max(cap(f.texts.bytes), cap(f.data.bytes), cap(f.unpacked.file.bytes)) <= largestPooledRow {
		fillers.Put(f)
	}
}

func (f *filler) value(p *plan, v Value, to destination) error {
	switch p = p.resolved(); p.action {
	case copyBits:
		to.setBits(v.bits, p.size)
	case resizeInteger:
		return setInteger(p, v, to)
	case copyText:
		f.text(v.file, v.bits, v.size, to)
	case followPointer:
		inner, err := to.follow(p)
		if err != nil {
			return err
		}
		return f.value(p.element, v, inner)
	case fillStruct:
		if f.mayRead(v) {
			return f.members(p, v.record(), to)
		}
	case fillSlice, fillArray:
		if f.mayRead(v) {
			return f.list(p, v, to)
		}
	case callDecoder:
		if f.mayReadAll(v) {
			return p.decode(v, to.value(p.typ))
		}
	}
	return nil
}

func setInteger(p *plan, v Value, to destination) error {
	number := v.integer()
	if !number.fits(p.limits) {
		return throughJSON(v, to.value(p.typ))
	}
	to.setBits(number.bits, p.size)
	return nil
}

// text copies the Text at a position. size is the upper half of its pointer.
func (f *filler) text(file *mapping, start uint64, size uint32, to destination) {
	length := uint64(max(size>>3, 1) - 1)
	if f.section != nil {
		f.budget -= int64(length / 8)
		if room := uint64(len(file.bytes)); start > room || length > room-start || f.budget < 0 {
			f.budget = -1
			return
		}
	}
	f.texts.add(file.bytes[start:start+length], to.text())
	runtime.KeepAlive(file)
}

func (f *filler) members(p *plan, r Record, to destination) error {
	pointersAt := r.at + 8*int(r.words)
	var first firstError
	if null := p.setNumbers(r, to); null != nil {
		first.note(null, null.refusedNull())
	}
	if p.gaps != nil {
		f.openGaps(p, to)
	}
	f.depth++
	for at := range p.steps {
		step := &p.steps[at]
		if step.pointer < 0 {
			f.member(step, r, to, &first)
			continue
		}
		var v Value
		if step.pointer < int(r.pointers) {
			v = pointerAt(step.plan.stored, r.file, pointersAt+8*step.pointer)
		}
		switch {
		case v.typ == nil:
			if !step.isCleared(to) {
				f.null(step, to, &first)
			}
		case step.plan.action == copyText:
			f.text(v.file, v.bits, v.size, to.field(step.offset))
		default:
			first.note(step, f.value(step.plan, v, to.field(step.offset)))
		}
	}
	f.depth--
	if p.gaps != nil {
		return f.closeGaps(p, to, &first)
	}
	return first.within(p.typ)
}

// member runs any step. to is the struct.
func (f *filler) member(step *step, r Record, to destination, first *firstError) {
	if step.hasTwin {
		f.texts.flush()
	}
	if v := step.from.of(r); v.IsNull() {
		f.null(step, to, first)
	} else if !step.skipsZero || v.bits != 0 {
		first.note(step, f.value(step.plan, v, to.field(step.offset)))
	}
}

// null handles a step whose member is null. to is the struct.
func (f *filler) null(step *step, to destination, first *firstError) {
	switch to := to.field(step.offset); step.onNull {
	case clearText:
		*to.text() = ""
	case clearPointer:
		to.clearPointer()
	case clearSlice:
		to.clearSlice()
	case callDecodeNull:
		first.note(step, decodeNull(to.value(step.field.Type)))
	case leaveToGaps:
		f.nulls = append(f.nulls, step)
	}
}

func (f *filler) list(p *plan, v Value, to destination) (first error) {
	elements, length := to.resetList(p, v.Len())
	if p.action == fillArray {
		first = checkLength(p.typ, v.Len())
	}
	if length == 0 {
		return first
	}
	inner := p.element.resolved()
	for index := copyNumbers(inner, v, elements, length); index < length; index++ {
		var err error
		if element, to := v.At(index), elements.element(index, inner.size); element.IsNull() {
			err = decodeNull(to.value(inner.typ))
		} else {
			err = f.value(inner, element, to)
		}
		if first == nil {
			first = err
		}
	}
	return first
}

// mayRead tells whether the words of a value are safe to read, apart from what they point to.
func (f *filler) mayRead(v Value) bool {
	if f.section == nil {
		return true
	}
	f.budget, _ = v.checkOwnWords(f.budget, f.depth)
	return f.budget >= 0
}

// mayReadAll tells whether a value is safe to read, with all that it points to.
func (f *filler) mayReadAll(v Value) bool {
	if f.section == nil {
		return true
	}
	f.budget = v.check(f.budget, f.depth)
	return f.budget >= 0
}
