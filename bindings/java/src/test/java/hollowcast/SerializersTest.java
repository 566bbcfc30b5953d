package hollowcast;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import com.fasterxml.jackson.annotation.JacksonAnnotationsInside;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonIncludeProperties;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonValue;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.time.DayOfWeek;
import java.time.LocalDate;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.core.JsonGenerator;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.annotation.JsonSerialize;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.ser.std.NullSerializer;
import tools.jackson.databind.ser.std.ToStringSerializer;
import tools.jackson.databind.util.StdConverter;

/** A value that Jackson masks reaches consumers only if the builder includes it. */
class SerializersTest extends Fixture {
    private static final String SECRET = "4711";

    static final class Mask extends ValueSerializer<Object> {
        @Override
        public void serialize(Object value, JsonGenerator out, SerializationContext context) {
            out.writeString("***");
        }
    }

    static final class Dotted extends ValueSerializer<LocalDate> {
        @Override
        public void serialize(LocalDate day, JsonGenerator out, SerializationContext context) {
            out.writeString(day.getDayOfMonth() + "." + day.getMonthValue() + "." + day.getYear());
        }
    }

    static final class Numbered extends StdConverter<DayOfWeek, Integer> {
        @Override
        public Integer convert(DayOfWeek day) {
            return day.getValue();
        }
    }

    @Retention(RetentionPolicy.RUNTIME)
    @JacksonAnnotationsInside
    @JsonSerialize(using = Mask.class)
    @interface Sensitive { }

    record Card(int id, @JsonSerialize(using = Mask.class) String pin) { }

    record Pin(String value) {
        @Override
        public String toString() {
            return "***";
        }
    }

    record Token(String text) {
        @JsonValue
        String masked() {
            return "***";
        }
    }

    interface Named {
        String getName();
    }

    record Login(String name, String pin) implements Named {
        @Override
        public String getName() {
            return name;
        }
    }

    static Stream<Arguments> hidden() {
        record Bundled(@Sensitive String pin) { }
        record Born(@Sensitive LocalDate day) { }
        record Listed(@JsonSerialize(contentUsing = Mask.class) List<String> pins) { }
        record Keyed(@JsonSerialize(contentUsing = Mask.class) Map<DayOfWeek, String> pins) { }
        record Nulled(@JsonSerialize(using = NullSerializer.class) String pin) { }
        record Printed(@JsonSerialize(using = ToStringSerializer.class) Pin pin) { }
        @JsonSerialize(using = Mask.class)
        record Whole(String pin) { }
        record Narrowed(@JsonSerialize(as = Named.class) Login login) { }
        record Team(@JsonIgnoreProperties("pin") List<Login> logins) { }
        @JsonIncludeProperties("name")
        record Chosen(String name, String pin) { }
        @JsonIgnoreProperties("code")
        record Renamed(String name, @JsonProperty("code") String pin) { }
        record Session(Token token) { }
        record Reduced(@JsonValue String name, String pin) { }
        record Staff(@JsonValue int id, LocalDate born) { }
        record Paid(@JsonValue int id, int salary) { }

        var login = new Login("Ada", SECRET);
        return Stream.of(Arguments.of("Card.pin has @JsonSerialize", new Card(1, SECRET)),
                Arguments.of("Bundled.pin", new Bundled(SECRET)),
                Arguments.of("Born.day", new Born(LocalDate.of(4711, 1, 1))),
                Arguments.of("Listed.pins", new Listed(List.of(SECRET))),
                Arguments.of("Keyed.pins", new Keyed(Map.of(DayOfWeek.MONDAY, SECRET))),
                Arguments.of("Nulled.pin", new Nulled(SECRET)),
                Arguments.of("Printed.pin", new Printed(new Pin(SECRET))),
                Arguments.of("Whole.pin", new Whole(SECRET)),
                Arguments.of("Narrowed.login", new Narrowed(login)),
                Arguments.of("Team.logins has @JsonIgnoreProperties", new Team(List.of(login))),
                Arguments.of("Chosen.pin has @JsonIncludeProperties", new Chosen("Ada", SECRET)),
                Arguments.of("Renamed.pin", new Renamed("Ada", SECRET)),
                Arguments.of("Token.text has @JsonValue", new Session(new Token(SECRET))),
                Arguments.of("Reduced.pin has @JsonValue", new Reduced("Ada", SECRET)),
                Arguments.of("Staff.born has @JsonValue", new Staff(1057, LocalDate.of(4711, 1, 1))),
                Arguments.of("Paid.salary has @JsonValue", new Paid(1057, 57)));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("hidden")
    void whatJacksonHidesIsRefused(String reason, Object object) {
        assertFalse(JsonMapper.shared().writeValueAsString(object).contains(SECRET));
        for (String part : List.of(reason, "includeField")) {
            rejects(part, () -> builder().key(object.getClass()).build().runCycle(cycle -> cycle.add(object)));
        }
    }

    @Test
    void anIncludedFieldIsPublishedAsItIs() throws Exception {
        @PrimaryKey("id")
        record Wallet(int id, Card card, Token token) { }

        builder().includeField(Card.class, "pin").includeField(Token.class, "text").build()
                .runCycle(cycle -> cycle.add(new Wallet(1, new Card(2, SECRET), new Token("t"))));
        assertEquals("{\"id\":1,\"card\":{\"id\":2,\"pin\":\"4711\"},\"token\":{\"text\":\"t\"}}\n", run("export"));
    }

    @Test
    void aSerializerThatOnlyFormatsNeedsNoConsent() throws Exception {
        record Sku(@JsonValue String value) { }
        record Opening(LocalDate day) {
            @JsonValue
            String printed() {
                return "since " + day;
            }
        }
        @PrimaryKey("id")
        @JsonSerialize
        @JsonIncludeProperties({"id", "first_day", "days", "closed", "sku", "opening", "login"})
        record Shop(@JsonSerialize(using = ToStringSerializer.class) long id,
                @JsonSerialize(using = Dotted.class) LocalDate firstDay,
                @JsonSerialize(contentUsing = Dotted.class) List<LocalDate> days,
                @JsonSerialize(converter = Numbered.class) DayOfWeek closed, Sku sku, Opening opening,
                @JsonIgnoreProperties("hibernateLazyInitializer") Login login) { }

        var day = LocalDate.of(2026, 3, 4);
        var shop = new Shop(1, day, List.of(day), DayOfWeek.SUNDAY, new Sku("t1"), new Opening(day),
                new Login("Ada", "0"));
        builder().build().runCycle(cycle -> cycle.add(shop));
        assertEquals(shop, dataset.open().state().table(Shop.class).get(1L));
    }
}
