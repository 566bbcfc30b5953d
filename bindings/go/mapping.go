package hollowcast

import (
	"encoding/binary"
	"fmt"
	"os"
	"runtime"
	"syscall"
)

// mapping is a mapped file. The garbage collector unmaps it, but does not see slices of its bytes. Whoever reads them
// must therefore keep the mapping alive, and must not hand them out.
type mapping struct {
	bytes []byte
	// name is that in the view, and info describes the file that had it.
	name string
	info os.FileInfo
	// packed is nil unless the file is a packed section.
	packed *packedRows
	// nested is set if this is no file of its own, but stands for a struct in a row of that section.
	nested *nestedStruct
}

// isAt tells whether a path still leads to the mapped file, and that is whole. Deleting it does no harm.
func (m *mapping) isAt(path string) bool {
	info, err := os.Stat(path)
	return os.IsNotExist(err) || err == nil && os.SameFile(info, m.info) && info.Size() == int64(len(m.bytes))
}

func mapFile(path, name string, length int, used *usage) (*mapping, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer func() { _ = file.Close() }()
	// Reading beyond the end of a mapped file would end the process.
	info, err := file.Stat()
	if err != nil || info.Size() != int64(length) {
		return nil, fmt.Errorf("%s does not have %d bytes", path, length)
	}
	if err := process.admit(maxMappings()); err != nil {
		return nil, fmt.Errorf("cannot map %s: %w", path, err)
	}
	bytes, err := syscall.Mmap(int(file.Fd()), 0, length, syscall.PROT_READ, syscall.MAP_SHARED)
	if err != nil {
		return nil, fmt.Errorf("cannot map %s: %w", path, err)
	}
	mapped := &mapping{bytes: bytes, name: name, info: info}
	process.adopt(mapped, used)
	// Lookups should not pay for page faults.
	for at := 0; at < length; at += os.Getpagesize() {
		mapped.touch(at)
	}
	return mapped, nil
}

// touch reads a byte. The compiler would drop the read if it could inline this.
//
//go:noinline
func (m *mapping) touch(at int) byte {
	value := m.bytes[at]
	runtime.KeepAlive(m)
	return value
}

func (m *mapping) word(at int) uint64 {
	value := binary.LittleEndian.Uint64(m.bytes[at:])
	runtime.KeepAlive(m)
	return value
}

// bits reads a value of up to 64 bits that lies within one word. Its position counts bits from the byte base on.
func (m *mapping) bits(base, position, width int) uint64 {
	return m.word(base+position>>6<<3) >> (position & 63) & (1<<width - 1)
}
