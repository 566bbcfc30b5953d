// Package xxh3 computes the 64-bit hash of xxh3 with a seed, by which keys are found.
package xxh3

import (
	"encoding/binary"
	"encoding/hex"
	"math/bits"
)

const (
	prime32a = 0x9E3779B1
	prime32b = 0x85EBCA77
	prime32c = 0xC2B2AE3D
	prime64a = 0x9E3779B185EBCA87
	prime64b = 0xC2B2AE3D27D4EB4F
	prime64c = 0x165667B19E3779F9
	prime64d = 0x85EBCA77C2B2AE63
	prime64e = 0x27D4EB2F165667C5

	stripeBytes     = 64
	stripesPerBlock = 16
)

var secret = func() (decoded [192]byte) {
	_, _ = hex.Decode(decoded[:], []byte(
		"b8fe6c3923a44bbe7c01812cf721ad1cded46de9839097db7240a4a4b7b3671fcb79e64eccc0e578825ad07dccff7221"+
			"b8084674f743248ee03590e6813a264c3c2852bb91c300cb88d0658b1b532ea371644897a20df94e3819ef46a9deacd8"+
			"a8fa763fe39c343ff9dcbbc7c70b4f1d8a51e04bcdb45931c89f7ec9d9787364eac5ac8334d3ebc3c581a0fffa1363eb"+
			"170ddd51b7f0da49d316552629d4689e2b16be587d47a1fc8ff8b8d17ad031ce45cb3a8f95160428afd7fbcabb4b407e"))
	return decoded
}()

func u32(bytes []byte, at int) uint64 { return uint64(binary.LittleEndian.Uint32(bytes[at:])) }
func u64(bytes []byte, at int) uint64 { return binary.LittleEndian.Uint64(bytes[at:]) }

// Hash returns the hash of input, which is not empty.
func Hash(input []byte, seed uint64) uint64 {
	switch length := len(input); {
	case length <= 3:
		return upTo3(input, seed)
	case length <= 8:
		return scramble(u32(input, length-4)|u32(input, 0)<<32, seed, uint64(length))
	case length <= 16:
		low := u64(input, 0) ^ ((u64(secret[:], 24) ^ u64(secret[:], 32)) + seed)
		high := u64(input, length-8) ^ ((u64(secret[:], 40) ^ u64(secret[:], 48)) - seed)
		return avalanche(uint64(length) + bits.ReverseBytes64(low) + high + fold(low, high))
	case length <= 128:
		return upTo128(input, seed)
	case length <= 240:
		return upTo240(input, seed)
	default:
		return long(input, seed)
	}
}

// Empty returns the hash of no bytes.
func Empty(seed uint64) uint64 {
	return mixShort(seed ^ u64(secret[:], 56) ^ u64(secret[:], 64))
}

// Word returns the hash of the eight bytes of a little-endian number.
func Word(input, seed uint64) uint64 {
	return scramble(bits.RotateLeft64(input, 32), seed, 8)
}

// HalfWord returns the hash of the four bytes of a little-endian number.
func HalfWord(input uint32, seed uint64) uint64 {
	return scramble(uint64(input)|uint64(input)<<32, seed, 4)
}

func upTo3(input []byte, seed uint64) uint64 {
	length := len(input)
	hash := uint64(input[length-1]) | uint64(length)<<8 | uint64(input[0])<<16 | uint64(input[length/2])<<24
	return mixShort(hash ^ ((u32(secret[:], 0) ^ u32(secret[:], 4)) + seed))
}

func mixShort(hash uint64) uint64 {
	hash = (hash ^ hash>>33) * prime64b
	hash = (hash ^ hash>>29) * prime64c
	return hash ^ hash>>32
}

// scramble hashes 4 to 8 bytes.
func scramble(input, seed, length uint64) uint64 {
	const (
		flip       = 0xC73AB174C5ECD5A2 // Bytes 8 to 15 of the secret, combined with the next eight.
		multiplier = 0x9FB21C651E98DF25
	)
	hash := input ^ (flip - (seed ^ uint64(bits.ReverseBytes32(uint32(seed)))<<32))
	hash = (hash ^ bits.RotateLeft64(hash, 49) ^ bits.RotateLeft64(hash, 24)) * multiplier
	hash = (hash ^ (hash>>35 + length)) * multiplier
	return hash ^ hash>>28
}

func upTo128(input []byte, seed uint64) uint64 {
	length := len(input)
	sum := uint64(length) * prime64a
	for pair := range (length + 31) / 32 {
		sum += mix(input, 16*pair, 32*pair, seed) + mix(input, length-16*(pair+1), 32*pair+16, seed)
	}
	return avalanche(sum)
}

func upTo240(input []byte, seed uint64) uint64 {
	length := len(input)
	sum := uint64(length) * prime64a
	for at := 0; at < 128; at += 16 {
		sum += mix(input, at, at, seed)
	}
	sum = avalanche(sum)
	for at := 128; at+16 <= length; at += 16 {
		sum += mix(input, at, at-128+3, seed)
	}
	return avalanche(sum + mix(input, length-16, 119, seed))
}

func long(input []byte, seed uint64) uint64 {
	var own [len(secret)]byte
	for at := 0; at < len(own); at += 16 {
		binary.LittleEndian.PutUint64(own[at:], u64(secret[:], at)+seed)
		binary.LittleEndian.PutUint64(own[at+8:], u64(secret[:], at+8)-seed)
	}
	lanes := [8]uint64{prime32c, prime64a, prime64b, prime64c, prime64d, prime32b, prime64e, prime32a}
	for stripe := range (len(input) - 1) / stripeBytes {
		accumulate(&lanes, input[stripe*stripeBytes:], own[stripe%stripesPerBlock*8:])
		if stripe%stripesPerBlock == stripesPerBlock-1 {
			for at, lane := range lanes {
				lanes[at] = (lane ^ lane>>47 ^ u64(own[:], 128+8*at)) * prime32a
			}
		}
	}
	accumulate(&lanes, input[len(input)-stripeBytes:], own[121:])
	sum := uint64(len(input)) * prime64a
	for at := 0; at < len(lanes); at += 2 {
		sum += fold(lanes[at]^u64(own[:], 11+8*at), lanes[at+1]^u64(own[:], 19+8*at))
	}
	return avalanche(sum)
}

func accumulate(lanes *[8]uint64, stripe, key []byte) {
	for at := range lanes {
		word := u64(stripe, 8*at)
		keyed := word ^ u64(key, 8*at)
		lanes[at^1] += word
		lanes[at] += keyed >> 32 * (keyed & 0xFFFFFFFF)
	}
}

func mix(input []byte, at, inSecret int, seed uint64) uint64 {
	return fold(u64(input, at)^(u64(secret[:], inSecret)+seed), u64(input, at+8)^(u64(secret[:], inSecret+8)-seed))
}

func fold(left, right uint64) uint64 {
	high, low := bits.Mul64(left, right)
	return high ^ low
}

func avalanche(hash uint64) uint64 {
	hash = (hash ^ hash>>37) * 0x165667919E3779F9
	return hash ^ hash>>32
}
