package hollowcast

import "bytes"

// pattern matches one key, or all keys that begin with its bytes.
type pattern struct {
	bytes    []byte
	isPrefix bool
}

// compare tells whether a key lies before, among or after those that match.
func (p pattern) compare(key []byte) int {
	if p.isPrefix {
		key = key[:min(len(key), len(p.bytes))]
	}
	return bytes.Compare(key, p.bytes)
}

// span has the keys between two bounds. The lower one belongs to it.
type span struct {
	from       []byte
	to         pattern
	includesTo bool
}

// span returns the keys that match.
func (p pattern) span() span { return span{p.bytes, p, true} }

// isKey tells whether the span is one whole key.
func (s *span) isKey() bool { return s.includesTo && !s.to.isPrefix && bytes.Equal(s.from, s.to.bytes) }

func isOneKey(spans []span) bool { return len(spans) == 1 && spans[0].isKey() }

func (s *span) endsBefore(key []byte) bool {
	order := s.to.compare(key)
	return order > 0 || order == 0 && !s.includesTo
}

func (s *span) contains(key []byte) bool {
	return bytes.Compare(key, s.from) >= 0 && !s.endsBefore(key)
}
