package hollowcast;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** A field that a class keeps out of its JSON reaches consumers only if the builder includes it. */
class HiddenFieldsTest extends Fixture {
    // These stand in for Jackson's annotations, which the library finds by their names.
    @Retention(RetentionPolicy.RUNTIME)
    @interface JsonIgnore {
        boolean value() default true;
    }

    @Retention(RetentionPolicy.RUNTIME)
    @interface JsonIgnoreType { }

    @Retention(RetentionPolicy.RUNTIME)
    @interface JsonIgnoreProperties {
        String[] value();

        boolean allowGetters() default false;
    }

    @Retention(RetentionPolicy.RUNTIME)
    @interface JsonProperty {
        enum Access { AUTO, WRITE_ONLY }

        Access access() default Access.AUTO;
    }

    @PrimaryKey("id")
    static class User {
        int id = 1;
        @JsonIgnore
        String hash = "secret";
    }

    static final class Admin extends User { }

    interface Account {
        @JsonIgnore
        String hash();
    }

    @PrimaryKey("id")
    record Guest(int id, String hash) implements Account { }

    @JsonIgnoreProperties("hash")
    record Login(String name, String hash) { }

    @PrimaryKey("id")
    record Team(int id, List<Login> logins) { }

    @PrimaryKey("id")
    record Form(int id, @JsonProperty(access = JsonProperty.Access.WRITE_ONLY) String hash) { }

    @JsonIgnoreType
    record Secret(String text) { }

    @PrimaryKey("id")
    record Safe(int id, Secret hash) { }

    @Test
    void aHiddenFieldIsRefused() {
        Map.of("User.hash has @JsonIgnore", new User(), "Guest.hash has @JsonIgnore", new Guest(1, "secret"),
                "Login.hash has @JsonIgnoreProperties", new Team(1, List.of(new Login("a", "secret"))),
                "Form.hash has @JsonProperty", new Form(1, "secret"),
                "Safe.hash has @JsonIgnoreType", new Safe(1, new Secret("secret"))).forEach((reason, object) -> {
                    rejects(reason, () -> builder().build().runCycle(cycle -> cycle.add(object)));
                    rejects("includeField", () -> builder().types(object.getClass()).build());
                });
        assertFalse(Files.exists(Path.of(dataset.url())));
    }

    @Test
    void anIncludedFieldIsPublishedAlsoInASubclass() throws Exception {
        builder().includeField(User.class, "hash").types(Admin.class).build().runCycle(cycle -> cycle.add(new Admin()));
        assertEquals("{\"id\":1,\"hash\":\"secret\"}\n", run("export"));
        rejects("User.hash", () -> builder().includeField(Admin.class, "hash").types(User.class).build());
        rejects("name one of [id, hash]", () -> builder().includeField(User.class, "hush"));
    }

    @Test
    void aTransientFieldOrAnAnnotationWithoutEffectNeedsNoConsent() throws Exception {
        @PrimaryKey("id")
        @JsonIgnoreProperties(value = "id", allowGetters = true)
        class Member {
            @JsonProperty
            int id = 1;
            @JsonIgnore(false)
            String name = "Ada";
            @JsonIgnore
            transient String hash = "secret";
        }

        builder().build().runCycle(cycle -> cycle.add(new Member()));
        assertEquals("{\"id\":1,\"name\":\"Ada\"}\n", run("export"));
    }

    @Test
    void aTestDatasetTakesHiddenFields() {
        assertEquals("secret", dataset.publish(List.of(new User())).open().state().table(User.class).get(1).hash);
    }
}
