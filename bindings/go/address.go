package hollowcast

import (
	"bytes"
	"encoding/binary"
	"math/big"
	"net"
	"net/netip"
	"strings"
)

const asciiSpace = " \t\n\f\r"

// Addr returns a value that has the logical type ip. An IPv4 address is never mapped to IPv6.
func (v Value) Addr() netip.Addr { return parseAddress(v.textFor("Addr", v.isLabelled("ip"))) }

// Prefix returns a value that has the logical type network, or an ip as the network of that one address.
func (v Value) Prefix() netip.Prefix {
	return parseNetwork(v.textFor("Prefix", v.isLabelled("network") || v.isLabelled("ip")))
}

// parseAddress reads an address, also as an integer or as a network of one address. Other texts give the zero value.
func parseAddress(text string) netip.Addr {
	if text = strings.Trim(text, asciiSpace); strings.ContainsAny(text, ".:") {
		if network := parseNetwork(text); network.IsSingleIP() {
			return network.Addr()
		}
	} else if len(text) < 40 {
		if number, ok := new(big.Int).SetString(text, 10); ok && number.Sign() >= 0 && number.BitLen() <= 128 && number.String() == text {
			return numberedAddress([16]byte(number.FillBytes(make([]byte, 16))))
		}
	}
	return netip.Addr{}
}

// numberedAddress returns the address that a big-endian integer stands for. Those below 2^32 are IPv4.
func numberedAddress(number [16]byte) netip.Addr {
	if [12]byte(number[:]) == [12]byte{} {
		return netip.AddrFrom4([4]byte(number[12:]))
	}
	return netip.AddrFrom16(number).Unmap()
}

// parseNetwork reads ADDRESS or ADDRESS/LENGTH. Other texts give the zero value.
func parseNetwork(text string) netip.Prefix {
	text, length, hasLength := strings.Cut(strings.Trim(text, asciiSpace), "/")
	if strings.HasPrefix(text, "[") && strings.HasSuffix(text, "]") && strings.Contains(text, ":") {
		text = text[1 : len(text)-1]
	}
	if hasLength {
		network, _ := netip.ParsePrefix(text + "/" + length)
		return storedNetwork(network)
	}
	if address, _ := netip.ParseAddr(text); address.Zone() == "" {
		return storedNetwork(netip.PrefixFrom(address, address.BitLen()))
	}
	return netip.Prefix{}
}

// storedNetwork returns a network as it is stored, or the zero value if it has bits after its prefix.
func storedNetwork(network netip.Prefix) netip.Prefix {
	switch address := network.Addr(); {
	case network != network.Masked():
		return netip.Prefix{}
	case address.Is4In6():
		return netip.PrefixFrom(address.Unmap(), network.Bits()-96)
	default:
		return network
	}
}

// appendAddressKey appends the bytes that order a value of the user for a field with the label ip or network.
func appendAddressKey(key []byte, given any, typ *valueType) ([]byte, bool) {
	var address netip.Addr
	switch value := given.(type) {
	case netip.Addr:
		address = value
	case net.IP:
		address, _ = netip.AddrFromSlice(value)
	}
	if address.IsValid() && typ.label == "ip" {
		return appendAddress(key, address), true
	}
	var buffer [keyOnStack]byte
	text, ok := appendBytes(buffer[:0], given, typ)
	if typ.label == "network" {
		network := parseNetwork(string(text))
		return append(appendAddress(key, network.Addr()), byte(network.Bits()+128-network.Addr().BitLen())), network.IsValid()
	}
	if ok {
		address = parseAddress(string(text))
	} else if number, ok := toInteger(given, typ); ok && !number.isNegative {
		address = numberedAddress([16]byte(binary.BigEndian.AppendUint64(make([]byte, 8, 16), number.bits)))
	}
	return appendAddress(key, address), address.IsValid()
}

// appendAddress appends the address key, which is short for IPv4.
func appendAddress(key []byte, address netip.Addr) []byte {
	all := address.As16()
	switch {
	case address.Is4() || address.Is4In6():
		return append(key, 3, all[12], all[13], all[14], all[15])
	case bytes.Compare(all[:], []byte{10: 0xFF, 11: 0xFF}) < 0:
		return append(append(key, 2), all[:]...)
	default:
		return append(append(key, 4), all[:]...)
	}
}
