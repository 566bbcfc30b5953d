package hollowcast;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.lang.management.ManagementFactory;
import java.math.BigInteger;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A number reaches a field or an array of a class unchanged, or the read throws. */
class NumbersTest extends Fixture {
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aNumberBeyondItsFieldThrows(boolean isPacked) throws Exception {
        record Primitive(long serial) { }
        record Boxed(Long serial) { }
        record Maybe(Optional<Long> serial) { }
        record MaybeLong(OptionalLong serial) { }
        record Wrapped(Primitive serial) { }
        record Listed(List<Long> serials) { }
        record InArray(long[] serials) { }
        record Narrow(float weight) { }
        record NarrowArray(float[] weights) { }
        record Wide(BigInteger serial) { }

        String row = "{'id':%d,'serial':%s,'serials':[1,%2$s],'weight':%s,'weights':[1,%3$s]}";
        publishRows("serial @1 :UInt64; serials @2 :List(UInt64); weight @3 :Float64; weights @4 :List(Float64);",
                Stream.of(row.formatted(1, Long.MAX_VALUE, "0.1"), row.formatted(2, "9223372036854775808", "1e300")),
                "--packed");
        State state = open(isPacked, builder -> builder).state();
        for (Class<?> type : List.of(Primitive.class, Boxed.class, Maybe.class, MaybeLong.class, Wrapped.class,
                Listed.class)) {
            contains("9223372036854775807", state.table("Row", type).get(1));
            rejects("9223372036854775808 is too large for a long", () -> state.table("Row", type).get(2));
            rejects("too large for a long", () -> state.table("Row", type).forEach(Object::hashCode));
        }
        assertArrayEquals(new long[] {1, Long.MAX_VALUE}, state.table("Row", InArray.class).get(1).serials);
        rejects("InArray.serials: the element 9223372036854775808", () -> state.table("Row", InArray.class).get(2));
        assertEquals(0.1f, state.table("Row", Narrow.class).get(1).weight);
        rejects("1.0E300 is too large for a float", () -> state.table("Row", Narrow.class).get(2));
        rejects("1.0E300 is too large for a float", () -> state.table("Row", NarrowArray.class).get(2));

        assertEquals(BigInteger.TWO.pow(63), state.table("Row", Wide.class).get(2).serial);
        Struct record = state.table("Row").get(2);
        assertEquals(Long.MIN_VALUE, record.getLong("serial"));
        assertEquals(List.of(1L, Long.MIN_VALUE), Decoder.of(Long.class).list().read(record, Field.of("serials")));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aFloatRoundsNoIntegerAndLosesNoNumber(boolean isPacked) throws Exception {
        record Wide(double serial) { }
        record Boxed(Optional<Double> serial) { }
        record Listed(List<Double> serials) { }
        record WideArray(double[] serials) { }
        record Narrow(float count) { }
        record NarrowArray(float[] counts) { }
        record Tiny(float weight) { }

        String row = "{'id':%d,'serial':%s,'serials':[1,%2$s],'count':%s,'counts':[0,%3$s],'weight':%s}";
        publishRows("serial @1 :Int64; serials @2 :List(Int64); count @3 :Int32; counts @4 :List(Int32);"
                + " weight @5 :Float64;", Stream.of(row.formatted(1, Long.MIN_VALUE, -16777218, "0"),
                row.formatted(2, "-9007199254740993", 16777217, "1e-300")), "--packed");
        State state = open(isPacked, builder -> builder).state();
        for (Class<?> type : List.of(Wide.class, Boxed.class, Listed.class, WideArray.class)) {
            rejects("-9007199254740993, which a double would round", () -> state.table("Row", type).get(2));
        }
        for (Class<?> type : List.of(Narrow.class, NarrowArray.class)) {
            rejects("16777217, which a float would round", () -> state.table("Row", type).get(2));
        }
        rejects("serial is -9007199254740993", () -> state.table("Row").get(2).getDouble("serial"));
        rejects("1.0E-300 is too small for a float", () -> state.table("Row", Tiny.class).get(2));
        assertEquals(-0x1p63, state.table("Row", Wide.class).get(1).serial);
        assertArrayEquals(new float[] {0, -16777218f}, state.table("Row", NarrowArray.class).get(1).counts);
        assertEquals(0f, state.table("Row", Tiny.class).get(1).weight);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void listsFillArraysOfEachPrimitive(boolean isPacked) throws Exception {
        record Same(float[] f32, double[] f64, long[] i64, int[] i32, short[] i16, boolean[] flags, float[][] grid) { }
        record Other(double[] f32, float[] f64, int[] i64, short[] i32, long[] i16, int[] u8) { }
        record Wrong(int[] f32) { }

        publishRows("""
                f32 @1 :List(Float32); f64 @2 :List(Float64); i64 @3 :List(Int64); i32 @4 :List(Int32);
                i16 @5 :List(Int16); flags @6 :List(Bool); grid @7 :List(List(Float32)); u8 @8 :List(UInt8);
                """, Stream.of("{'id':1,'f32':[0.5,-2,0.1],'f64':[0.1,-3],'i64':[-1,70000],'i32':[1,-2,3],"
                + "'i16':[-32768,2,3,4,5],'flags':[true,false,true],'grid':[[1.5],[],null],'u8':[255,1]}",
                "{'id':2,'f32':[],'i32':[32768]}"), "--packed");
        State state = open(isPacked, builder -> builder).state();
        Same same = state.table("Row", Same.class).get(1);
        assertEquals("[[0.5, -2.0, 0.1], [0.1, -3.0], [-1, 70000], [1, -2, 3], [-32768, 2, 3, 4, 5],"
                + " [true, false, true], [[1.5], [], null]]",
                text(same.f32, same.f64, same.i64, same.i32, same.i16, same.flags, same.grid));
        Other other = state.table("Row", Other.class).get(1);
        assertEquals("[[0.5, -2.0, 0.10000000149011612], [0.1, -3.0], [-1, 70000], [1, -2, 3], [-32768, 2, 3, 4, 5],"
                + " [255, 1]]", text(other.f32, other.f64, other.i64, other.i32, other.i16, other.u8));
        assertArrayEquals(new float[0], state.table("Row", Same.class).get(2).f32);
        assertNull(state.table("Row", Same.class).get(2).f64);
        rejects("Other.i32: the element 32768 does not fit", () -> state.table("Row", Other.class).get(2));
        rejects("Float32, which cannot be read as int", () -> state.table("Row", Wrong.class));
    }

    @Test
    void nanIsFoundButBoundsNoRange() throws Exception {
        publishRows("price @1 :Float64;", Stream.of("{'id':1,'price':2.5}", "{'id':2,'price':'NaN'}"));
        Index index = dataset.open(builder -> builder.sortedIndex("prices", "Row", "price")).state().index("prices");
        assertEquals(2, index.get(Double.NaN).getInt("id"));
        rejects("Row.price cannot be compared with NaN", () -> index.range(null, Double.NaN));
        rejects("Row.price cannot be compared with NaN", () -> index.range(List.of(Float.NaN), null));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aVectorNeedsNoObjectForEachElement(boolean isPacked) throws Exception {
        record Row(float[] vector) { }

        int size = 10_000;
        float[] vector = new float[size];
        IntStream.range(0, size).forEach(at -> vector[at] = at % 7 + 0.5f);
        publishRows("vector @1 :List(Float32);", Stream.of("{'id':1,'vector':" + Arrays.toString(vector) + "}"),
                "--packed");
        TypedTable<Row> rows = open(isPacked, builder -> builder).state().table(Row.class);
        assertEquals(isPacked, rows.table.parts[0].packed() != null);
        assertArrayEquals(vector, rows.get(1).vector);
        var threads = (com.sun.management.ThreadMXBean) ManagementFactory.getThreadMXBean();
        long before = threads.getCurrentThreadAllocatedBytes();
        rows.get(1);
        long bytes = threads.getCurrentThreadAllocatedBytes() - before;
        assertTrue(bytes < 4 * Float.BYTES * size, bytes + " bytes");
    }

    private static String text(Object... arrays) {
        return Arrays.deepToString(arrays);
    }
}
