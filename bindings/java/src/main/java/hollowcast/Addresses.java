package hollowcast;

import java.math.BigInteger;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.StringJoiner;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads, spells and orders IP addresses, as 4 or 16 bytes. Unlike {@link InetAddress}, it never asks a name server. */
final class Addresses {
    private static final byte[] BEFORE_IPV4 = {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, -1, -1};
    private static final String PART = "(25[0-5]|2[0-4]\\d|1\\d\\d|[1-9]?\\d)";
    private static final Pattern DOTTED = Pattern.compile("(.*:)?" + String.join("\\.", PART, PART, PART, PART));
    private static final Pattern GROUP = Pattern.compile("\\p{XDigit}{1,4}");
    private static final Pattern INTEGER = Pattern.compile("0|[1-9]\\d{0,38}");
    private static final Pattern NETWORK = Pattern.compile("(?:\\[(?=.*:)(.*)]|([^/]*))(?:/(0|[1-9]\\d{0,2}))?");

    private Addresses() { }

    /** The length of the prefix is of 128 bits. */
    private record Network(byte[] first, int length) { }

    /** Returns the address in a text. A writer that does not know the label may have stored any text, which stays. */
    static Object read(String text) {
        byte[] address = address(text);
        try {
            return address == null ? text : InetAddress.getByAddress(address);
        } catch (UnknownHostException impossible) {
            throw new AssertionError(impossible);
        }
    }

    /** Returns the stored spelling, which is that of RFC 5952. */
    static String spell(InetAddress address) {
        return spell(address.getAddress());
    }

    /** Returns the stored spelling of an address or a network in any notation, or null if the text is none. */
    static String respelled(String text, boolean isNetwork) {
        if (!isNetwork) {
            byte[] address = address(text);
            return address == null ? null : spell(address);
        }
        Network network = network(text);
        String first = network == null ? null : spell(network.first);
        return first == null ? null : first + "/" + (network.length - (first.contains(":") ? 0 : 96));
    }

    /**
     * Tells without parsing that a text is an address in its stored spelling, or no address at all. It recognises IPv4,
     * and IPv6 without a group that begins with 0.
     */
    static boolean needsNoRespelling(String text) {
        int dots = 0;
        int colons = 0;
        char previous = ':';
        for (int at = 0; at < text.length(); at++) {
            char letter = text.charAt(at);
            dots += letter == '.' ? 1 : 0;
            colons += letter == ':' ? 1 : 0;
            boolean isDigit = (char) (letter - '0') < 10 | (char) (letter - 'a') < 6;
            if (!(isDigit | letter == '.' | letter == ':') | previous == ':' & letter == '0') {
                return false;
            }
            previous = letter;
        }
        // A double colon must stand for at least two groups.
        return dots > 0 ? colons == 0 : colons > 0 && !text.startsWith("::") && (colons < 7 || !text.contains("::"));
    }

    private static String spell(byte[] address) {
        byte[] key = key(address, 0);
        var text = new StringJoiner(key.length == 5 ? "." : ":");
        for (int at = 1; at < key.length; at += key.length == 5 ? 1 : 2) {
            text.add(key.length == 5 ? Integer.toString(key[at] & 0xFF)
                    : Integer.toHexString(ByteBuffer.wrap(key).getChar(at)));
        }
        String padded = ":" + text + ":";
        for (int zeros = 8; zeros > 1 && key.length > 5; zeros--) {
            int at = padded.indexOf(":0".repeat(zeros) + ":");
            if (at >= 0) {
                int last = padded.length() - 1;
                return padded.substring(Math.min(at, 1), at) + "::"
                        + padded.substring(Math.min(at + 2 * zeros + 1, last), last);
            }
        }
        return text.toString();
    }

    /** Returns the address key of a value of the user and room for a byte, or null if it is no address. */
    static byte[] probe(Object value) {
        byte[] address = value instanceof InetAddress given ? given.getAddress() : address(value.toString());
        return address == null ? null : key(address, 1);
    }

    /** Returns the bytes that order a value of the user, or null if it is no address or no network. */
    static byte[] key(Object value, boolean isNetwork) {
        if (!isNetwork) {
            byte[] probe = probe(value);
            return probe == null ? null : Arrays.copyOf(probe, probe.length - 1);
        }
        Network network = network(value instanceof InetAddress given ? spell(given) : value.toString());
        byte[] key = network == null ? null : key(network.first, 1);
        if (key != null) {
            key[key.length - 1] = (byte) network.length;
        }
        return key;
    }

    /** Returns the address key, which is short for IPv4, with room for further bytes. */
    private static byte[] key(byte[] address, int room) {
        int order = address.length == 4 ? 0 : Arrays.compareUnsigned(address, 0, 12, BEFORE_IPV4, 0, 12);
        int length = order == 0 ? 4 : 16;
        byte[] key = new byte[1 + length + room];
        key[0] = (byte) (3 + Integer.signum(order));
        System.arraycopy(address, address.length - length, key, 1, length);
        return key;
    }

    /** Reads an address, also as a network of one address or as an integer. Integers below 2^32 are IPv4. */
    private static byte[] address(String text) {
        if (!INTEGER.matcher(text.trim()).matches()) {
            Network network = network(text);
            return network == null || network.length < 128 ? null : network.first;
        }
        var number = new BigInteger(text.trim());
        return number.bitLength() > 128 ? null
                : Arrays.copyOfRange(number.setBit(128).toByteArray(), number.bitLength() <= 32 ? 13 : 1, 17);
    }

    private static Network network(String text) {
        Matcher parts = NETWORK.matcher(text.trim());
        byte[] first = parts.matches() ? groups(parts.group(parts.group(1) == null ? 2 : 1)) : null;
        if (first == null) {
            return null;
        }
        int length = parts.group(3) == null ? 128 : Integer.parseInt(parts.group(3)) + (text.contains(":") ? 0 : 96);
        boolean fits = length == 128
                || length < 128 && new BigInteger(1, first).setBit(128).getLowestSetBit() >= 128 - length;
        return fits ? new Network(first, length) : null;
    }

    /** Reads a bare address as 16 bytes. */
    private static byte[] groups(String text) {
        var bytes = ByteBuffer.allocate(16);
        Matcher dotted = DOTTED.matcher(text);
        boolean isDotted = dotted.matches();
        String[] halves = (!isDotted ? text : dotted.group(1) == null ? "::ffff:0:0" : dotted.group(1) + "0:0")
                .split("::", -1);
        int count = 0;
        for (int half = 0; half < halves.length; half++) {
            String[] groups = halves[half].isEmpty() ? new String[0] : halves[half].split(":", -1);
            count += groups.length;
            for (int at = 0; at < groups.length; at++) {
                if (count > 8 || !GROUP.matcher(groups[at]).matches()) {
                    return null;
                }
                bytes.putChar(2 * (half == 0 ? at : 8 - groups.length + at), (char) Integer.parseInt(groups[at], 16));
            }
        }
        for (int at = 0; isDotted && at < 4; at++) {
            bytes.put(12 + at, (byte) Integer.parseInt(dotted.group(2 + at)));
        }
        return halves.length == 1 && count == 8 || halves.length == 2 && count < 8 ? bytes.array() : null;
    }
}
