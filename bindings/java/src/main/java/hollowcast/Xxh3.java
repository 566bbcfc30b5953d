package hollowcast;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.HexFormat;

/** The 64-bit hash of xxh3 with a seed, by which keys are found. */
final class Xxh3 {
    private static final VarHandle LONGS = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);
    private static final VarHandle INTS = MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.LITTLE_ENDIAN);

    private static final long PRIME32_A = 0x9E3779B1L;
    private static final long PRIME32_B = 0x85EBCA77L;
    private static final long PRIME32_C = 0xC2B2AE3DL;
    private static final long PRIME64_A = 0x9E3779B185EBCA87L;
    private static final long PRIME64_B = 0xC2B2AE3D27D4EB4FL;
    private static final long PRIME64_C = 0x165667B19E3779F9L;
    private static final long PRIME64_D = 0x85EBCA77C2B2AE63L;
    private static final long PRIME64_E = 0x27D4EB2F165667C5L;
    private static final long MULTIPLIER = 0x9FB21C651E98DF25L;
    private static final int STRIPE_BYTES = 64;
    private static final int STRIPES_PER_BLOCK = 16;

    private static final byte[] SECRET = HexFormat.of().parseHex(
            "b8fe6c3923a44bbe7c01812cf721ad1cded46de9839097db7240a4a4b7b3671fcb79e64eccc0e578825ad07dccff7221"
            + "b8084674f743248ee03590e6813a264c3c2852bb91c300cb88d0658b1b532ea371644897a20df94e3819ef46a9deacd8"
            + "a8fa763fe39c343ff9dcbbc7c70b4f1d8a51e04bcdb45931c89f7ec9d9787364eac5ac8334d3ebc3c581a0fffa1363eb"
            + "170ddd51b7f0da49d316552629d4689e2b16be587d47a1fc8ff8b8d17ad031ce45cb3a8f95160428afd7fbcabb4b407e");
    private static final long FLIP_UP_TO_3 = u32(SECRET, 0) ^ u32(SECRET, 4);
    private static final long FLIP_UP_TO_8 = u64(SECRET, 8) ^ u64(SECRET, 16);
    private static final long FLIP_LOW = u64(SECRET, 24) ^ u64(SECRET, 32);
    private static final long FLIP_HIGH = u64(SECRET, 40) ^ u64(SECRET, 48);

    private Xxh3() { }

    static long u64(byte[] bytes, int at) {
        return (long) LONGS.get(bytes, at);
    }

    static long u32(byte[] bytes, int at) {
        return Integer.toUnsignedLong((int) INTS.get(bytes, at));
    }

    /** Hashes no bytes. */
    static long empty(long seed) {
        return mixShort(seed ^ u64(SECRET, 56) ^ u64(SECRET, 64));
    }

    /** Hashes at least one byte. */
    static long hash(byte[] input, long seed) {
        int length = input.length;
        if (length <= 3) {
            return upTo3(input[0], input[length / 2], input[length - 1], length, seed);
        }
        if (length <= 8) {
            return upTo8(u32(input, length - 4) | u32(input, 0) << 32, length, seed);
        }
        if (length <= 16) {
            long low = u64(input, 0) ^ (FLIP_LOW + seed);
            long high = u64(input, length - 8) ^ (FLIP_HIGH - seed);
            return avalanche(length + Long.reverseBytes(low) + high + fold(low, high));
        }
        return length <= 128 ? upTo128(input, seed) : length <= 240 ? upTo240(input, seed) : beyond240(input, seed);
    }

    /** Hashes a little-endian number of 8, 16, 32 or 64 bits, whose other bits are clear. */
    static long hash(long bits, int width, long seed) {
        if (width == 64) {
            return upTo8(Long.rotateLeft(bits, 32), 8, seed);
        }
        if (width == 32) {
            return upTo8(bits | bits << 32, 4, seed);
        }
        byte last = (byte) (bits >>> width - 8);
        return upTo3((byte) bits, last, last, width / 8, seed);
    }

    private static long upTo3(byte first, byte middle, byte last, int length, long seed) {
        long hash = last & 0xFF | length << 8 | (first & 0xFF) << 16 | (middle & 0xFFL) << 24;
        return mixShort(hash ^ (FLIP_UP_TO_3 + seed));
    }

    private static long mixShort(long hash) {
        hash = (hash ^ hash >>> 33) * PRIME64_B;
        hash = (hash ^ hash >>> 29) * PRIME64_C;
        return hash ^ hash >>> 32;
    }

    private static long upTo8(long input, int length, long seed) {
        long hash = input ^ (FLIP_UP_TO_8 - (seed ^ (long) Integer.reverseBytes((int) seed) << 32));
        hash = (hash ^ Long.rotateLeft(hash, 49) ^ Long.rotateLeft(hash, 24)) * MULTIPLIER;
        hash = (hash ^ ((hash >>> 35) + length)) * MULTIPLIER;
        return hash ^ hash >>> 28;
    }

    private static long upTo128(byte[] input, long seed) {
        long sum = input.length * PRIME64_A;
        for (int at = 0; 2 * at < input.length; at += 16) {
            sum += mix(input, at, 2 * at, seed) + mix(input, input.length - 16 - at, 2 * at + 16, seed);
        }
        return avalanche(sum);
    }

    private static long upTo240(byte[] input, long seed) {
        long sum = input.length * PRIME64_A;
        for (int at = 0; at < 128; at += 16) {
            sum += mix(input, at, at, seed);
        }
        sum = avalanche(sum);
        for (int at = 128; at + 16 <= input.length; at += 16) {
            sum += mix(input, at, at - 128 + 3, seed);
        }
        return avalanche(sum + mix(input, input.length - 16, 119, seed));
    }

    private static long beyond240(byte[] input, long seed) {
        byte[] secret = new byte[SECRET.length];
        for (int at = 0; at < secret.length; at += 16) {
            LONGS.set(secret, at, u64(SECRET, at) + seed);
            LONGS.set(secret, at + 8, u64(SECRET, at + 8) - seed);
        }
        long[] lanes = {PRIME32_C, PRIME64_A, PRIME64_B, PRIME64_C, PRIME64_D, PRIME32_B, PRIME64_E, PRIME32_A};
        for (int stripe = 0; stripe < (input.length - 1) / STRIPE_BYTES; stripe++) {
            accumulate(lanes, input, stripe * STRIPE_BYTES, secret, stripe % STRIPES_PER_BLOCK * 8);
            if (stripe % STRIPES_PER_BLOCK == STRIPES_PER_BLOCK - 1) {
                for (int lane = 0; lane < lanes.length; lane++) {
                    lanes[lane] = (lanes[lane] ^ lanes[lane] >>> 47 ^ u64(secret, 128 + 8 * lane)) * PRIME32_A;
                }
            }
        }
        accumulate(lanes, input, input.length - STRIPE_BYTES, secret, 121);
        long sum = input.length * PRIME64_A;
        for (int lane = 0; lane < lanes.length; lane += 2) {
            sum += fold(lanes[lane] ^ u64(secret, 11 + 8 * lane), lanes[lane + 1] ^ u64(secret, 19 + 8 * lane));
        }
        return avalanche(sum);
    }

    private static void accumulate(long[] lanes, byte[] input, int at, byte[] secret, int inSecret) {
        for (int lane = 0; lane < lanes.length; lane++) {
            long word = u64(input, at + 8 * lane);
            long keyed = word ^ u64(secret, inSecret + 8 * lane);
            lanes[lane ^ 1] += word;
            lanes[lane] += (keyed >>> 32) * (keyed & 0xFFFFFFFFL);
        }
    }

    private static long mix(byte[] input, int at, int inSecret, long seed) {
        long low = u64(input, at) ^ (u64(SECRET, inSecret) + seed);
        return fold(low, u64(input, at + 8) ^ (u64(SECRET, inSecret + 8) - seed));
    }

    /** Combines the halves of the unsigned product. */
    private static long fold(long left, long right) {
        return (Math.multiplyHigh(left, right) + (left >> 63 & right) + (right >> 63 & left)) ^ left * right;
    }

    private static long avalanche(long input) {
        long hash = (input ^ input >>> 37) * 0x165667919E3779F9L;
        return hash ^ hash >>> 32;
    }
}
