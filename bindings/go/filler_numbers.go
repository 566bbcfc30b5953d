package hollowcast

import (
	"encoding/binary"
	"math"
	"runtime"
)

var isLittleEndian = binary.NativeEndian.Uint16([]byte{1, 0}) == 1

// copyNumbers is the short way into the first elements of a list of numbers or bools, whose words must be safe to read.
// It returns how many it has set: none for other lists, and only those before a value that needs the general way.
func copyNumbers(element *plan, list Value, to destination, length int) (copied int) {
	if element.action != copyBits && element.action != resizeInteger && !element.narrowsFloat {
		return 0
	}
	stored, words := element.stored, list.file.bytes[list.bits:]
	switch {
	case element.action == copyBits && stored.kind != kindBool && isLittleEndian:
		copy(to.bytes(length, element.size), words[:length*int(element.size)])
		copied = length
	case element.narrowsFloat:
		for ; copied < length; copied++ {
			bits := binary.LittleEndian.Uint64(words[8*copied:])
			if !roundsLikeItsDigits(bits) {
				break
			}
			to.element(copied, 4).setBits(uint64(math.Float32bits(float32(math.Float64frombits(bits)))), 4)
		}
	default:
		for ; copied < length; copied++ {
			bits := list.file.bits(int(list.bits), copied*stored.width, stored.width)
			if element.action == resizeInteger {
				number := Value{typ: stored, bits: bits}.integer()
				if bits = number.bits; !number.fits(element.limits) {
					break
				}
			}
			to.element(copied, element.size).setBits(bits, element.size)
		}
	}
	runtime.KeepAlive(list.file)
	return copied
}

// roundsLikeItsDigits tells whether a Float64 is certain to round to the same float32 as its shortest digits, which
// encoding/json would parse. Within the range of normal floats, they differ only exactly halfway between two floats.
func roundsLikeItsDigits(bits uint64) bool {
	const droppedBits = 52 - 23
	size := math.Abs(math.Float64frombits(bits))
	return size == 0 || size >= 0x1p-126 && size <= math.MaxFloat32 && bits&(1<<droppedBits-1) != 1<<(droppedBits-1)
}
