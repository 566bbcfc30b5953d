package hollowcast

import "runtime"

// numberStep is the short form of a [step] for a bool or number, optional or not, whose Go type has the same bits.
type numberStep struct {
	bits        bitField
	defaultBits uint64
	// The number is present if the tag has this value. Outside of a union, the tag has no bits.
	tag          bitField
	present      uint64
	offset, size uintptr
	step         *step
}

// bitField is a value within a data word.
type bitField struct{ word, shift, mask uint64 }

func newBitField(offset, width int) bitField {
	return bitField{uint64(offset / 64), uint64(offset % 64), 1<<width - 1}
}

// of returns 0 beyond the data, as for a row from before the field was added.
func (b *bitField) of(data []byte) uint64 { return peek(data, 64*b.word) >> (b.shift & 63) & b.mask }

// asNumber returns the short form of a step, if it has one.
func (s *step) asNumber() (numberStep, bool) {
	from := s.from
	if s.plan.action != copyBits || s.hasTwin || from.hidesNull || len(from.conditions) > 1 {
		return numberStep{}, false
	}
	number := numberStep{
		bits: newBitField(from.offset, from.typ.width), defaultBits: from.defaultBits,
		offset: s.offset, size: s.plan.size, step: s,
	}
	if len(from.conditions) == 1 {
		number.tag, number.present = newBitField(from.conditions[0].offset, 16), from.conditions[0].value
	}
	return number, true
}

// setNumbers copies from the data words of a record that is not packed. It returns the step of a null, if there is one.
func (p *plan) setNumbers(r Record, to destination) (null *step) {
	data := r.file.bytes[r.at : r.at+8*int(r.words)]
	for at := range p.numbers {
		number, bits := &p.numbers[at], uint64(0)
		if number.tag.of(data) == number.present {
			bits = number.bits.of(data) ^ number.defaultBits
		} else if null == nil {
			null = number.step
		}
		to.field(number.offset).setBits(bits, number.size)
	}
	runtime.KeepAlive(r.file)
	return null
}

// refusedNull returns the error for a null that the field cannot hold.
func (s *step) refusedNull() error { return &valueError{s.place, nullProblem(s.field.Type)} }
