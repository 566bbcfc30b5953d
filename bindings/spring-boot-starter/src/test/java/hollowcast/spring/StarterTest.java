package hollowcast.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import hollowcast.Consumer;
import hollowcast.Metrics;
import hollowcast.State;
import hollowcast.Struct;
import hollowcast.TestDataset;
import hollowcast.TypedStruct;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.composite.CompositeMeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.logging.Logger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.boot.jackson.autoconfigure.JacksonAutoConfiguration;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.core.env.MapPropertySource;
import org.springframework.test.context.DynamicPropertyRegistrar;
import org.springframework.test.context.support.DynamicPropertyRegistrarBeanInitializer;
import org.springframework.util.FileSystemUtils;
import tools.jackson.databind.ObjectMapper;

@Timeout(120)
class StarterTest {
    private static final String TEAPOT = "{\"id\":9007199254740993,\"title\":\"Teapot\",\"tags\":[\"tea\"],"
            + "\"maker\":{\"city\":\"Delft\"},\"at\":\"2026-03-04T05:06:07Z\"}";

    @TempDir
    Path folder;
    private TestDataset items;
    private final Map<String, Object> properties = new TreeMap<>();
    private final AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext();

    /** Like a generated class. */
    record Item(Struct struct) implements TypedStruct { }

    record Shops(Consumer items, Consumer other) {
        Shops(Consumer items, @Qualifier("shops") Consumer other) {
            this.items = items;
            this.other = other;
        }
    }

    @BeforeEach
    void publish() {
        items = TestDataset.in(folder).columns("Item", "at=timestamp(us,utc)").publish("Item", "id", TEAPOT);
        set("items.url", items.url());
        set("items.state-directory", folder + "/shared");
    }

    @AfterEach
    void close() {
        context.close();
    }

    @Test
    void propertiesAndCustomizersMakeBeans() {
        items.publish("Shop", "id", "{\"id\": 1}");
        set("items.types", "Item");
        set("items.indexes.by_title.kind", "sorted");
        set("items.indexes.by_title.type", "Item");
        set("items.indexes.by_title.fields", "title,id");
        set("shops.url", items.url());
        set("shops.ring", "");
        set("shops.state-directory", folder + "/shared");
        var seen = new ArrayList<String>();
        context.registerBean(ConsumerCustomizer.class,
                () -> (dataset, builder) -> builder.onChange((old, next) -> seen.add(dataset + next.types())));
        context.registerBean("shops", Shops.class);
        start();
        Shops shops = context.getBean(Shops.class);
        assertEquals(List.of("items[Item]", "shops[Item, Shop]"), seen.stream().sorted().toList());
        assertEquals(1, shops.items.state().index("by_title").range("T", "U").stream().count());
        assertSame(context.getBean("shopsConsumer"), shops.other);
    }

    @Test
    void propertiesDeclareIntervalsAndLetterCase() {
        Map.of("ids", "id,id", "prefix", "title", "exact", "title").forEach((name, fields) -> {
            set("items.indexes." + name + ".kind", "interval");
            set("items.indexes." + name + ".type", "Item");
            set("items.indexes." + name + ".fields", fields);
        });
        set("items.indexes.prefix.ignore-case", "true");
        start();
        State state = context.getBean(Consumer.class).state();
        assertEquals("Teapot", state.intervalIndex("ids").get(9007199254740993L).getString("title"));
        assertEquals("Teapot", state.intervalIndex("prefix").get("TEAPOTS").getString("title"));
        assertEquals(0, state.intervalIndex("exact").find("TEAPOTS").stream().count());
    }

    @Test
    void anIntervalFollowsFieldsThatMustBeEqual() {
        set("items.indexes.wide.kind", "interval");
        set("items.indexes.wide.type", "Item");
        set("items.indexes.wide.fields", "title,id,id");
        start();
        State state = context.getBean(Consumer.class).state();
        assertEquals(1, state.intervalIndex("wide").find("Teapot", 9007199254740993L).stream().count());
        assertEquals(0, state.intervalIndex("wide").find("Kettle", 9007199254740993L).stream().count());
    }

    @Test
    void aTypoFailsTheStart() {
        set("items.rnig", "canary");
        Throwable cause = NestedExceptionUtils.getMostSpecificCause(assertThrows(RuntimeException.class, this::start));
        assertTrue(cause.getMessage().contains("hollowcast.datasets.items.rnig"), cause.getMessage());
    }

    @Test
    void valuesMayAppearLateButNamesMayNot() {
        set("items.url", "");
        set("items.poll", "${late.poll}");
        context.registerBean(DynamicPropertyRegistrarBeanInitializer.class);
        context.registerBean(DynamicPropertyRegistrar.class, () -> late -> {
            late.add("hollowcast.datasets.items.url", items::url);
            late.add("late.poll", () -> "1s");
            late.add("hollowcast.datasets.shops.url", items::url);
        });
        var warnings = new ArrayList<String>();
        Logger logger = Logger.getLogger("hollowcast");
        logger.setFilter(entry -> !warnings.add(entry.getMessage()));
        try {
            start();
        } finally {
            logger.setFilter(null);
        }
        assertEquals(1, context.getBean(Consumer.class).state().version());
        assertEquals(1, warnings.size(), warnings::toString);
        assertTrue(warnings.get(0).contains("the dataset shops has no Consumer bean"), warnings::toString);
    }

    @Test
    void namesKeepTheirSpelling() {
        for (String name : List.of("oldItems", "new_items", "[eu.items]")) {
            set(name + ".url", items.url());
            set(name + ".state-directory", folder + "/shared");
        }
        start();
        assertEquals(List.of("eu.items", "items", "new_items", "oldItems"),
                Stream.of(context.getBeanNamesForType(Consumer.class)).sorted().toList());
    }

    @Test
    void packedRows() throws Exception {
        // The temporary folder may be on tmpfs.
        Path disk = Files.createTempDirectory(Path.of("/var/tmp"), "hollowcast");
        try {
            set("items.state-directory", disk.toString());
            set("items.packed", "true");
            start();
            assertTrue(context.getBean(Consumer.class).status().packing().isPresent());
        } finally {
            context.close();
            FileSystemUtils.deleteRecursively(disk);
        }
    }

    @Test
    void jacksonWritesAllValues() throws Exception {
        set("items.indexes.tag.type", "Item");
        set("items.indexes.tag.fields", "tags");
        context.register(JacksonAutoConfiguration.class);
        start();
        ObjectMapper mapper = context.getBean(ObjectMapper.class);
        State state = context.getBean(Consumer.class).state();
        Struct item = state.table("Item").get(9007199254740993L);
        var jackson2 = new com.fasterxml.jackson.databind.ObjectMapper()
                .registerModule(context.getBean(Jackson2Module.class));
        List<?> values = List.of(item, new Item(item), state.table("Item"), state.index("tag").find("tea"),
                Map.of("a", item), item.get("tags", List.class));
        String expected = "[#,#,[#],[#],{\"a\":#},[\"tea\"]]".replace("#", TEAPOT);
        assertEquals(expected, mapper.writeValueAsString(values));
        assertEquals(expected, jackson2.writeValueAsString(values));
        assertEquals("\"2026-03-04T05:06:07Z\"", mapper.writeValueAsString(item.get("at", Instant.class)));
        items.publish("Item", "id", TEAPOT.replace("Teapot", "Kettle"));
        Consumer consumer = context.getBean(Consumer.class);
        consumer.refresh();
        assertEquals("Kettle",
                mapper.valueToTree(consumer.state().changesSince(state, "Item")).at("/0/after/title").asString());

        var plain = new ObjectMapper();
        hollowcast.Status status = consumer.status();
        assertEquals(plain.readTree(hollowcast.Json.of(status)), plain.readTree(plain.writeValueAsString(status)));
        assertEquals(plain.readTree(hollowcast.Json.of(status)), plain.readTree(jackson2.writeValueAsString(status)));
    }

    @Test
    void prometheusGetsTheSeriesOfTheAgent() throws Exception {
        var prometheus = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
        var other = new SimpleMeterRegistry();
        context.registerBean("prometheus", MeterRegistry.class, () -> prometheus);
        context.registerBean("other", MeterRegistry.class, () -> other);
        start();
        Consumer consumer = context.getBean(Consumer.class);
        items.publish("Shop", "id", "{\"id\": 1}");
        var commands = List.of(List.of("pin", items.url(), "1"), List.of("unpin", items.url(), "latest"));
        for (List<String> command : commands) {
            var line = new ArrayList<>(List.of(System.getenv("HOLLOWCAST_PROGRAM"), "--state-dir", folder + "/state"));
            line.addAll(command);
            assertEquals(0, new ProcessBuilder(line).start().waitFor());
            consumer.refresh();
            Map<String, Double> expected = series(Metrics.text(consumer));
            assertEquals(command.contains("pin"), expected.toString().contains("hollowcast_dataset_hold_info"));
            for (int tries = 0; tries < 200 && !expected.equals(series(prometheus.scrape())); tries++) {
                Thread.sleep(50);
                expected = series(Metrics.text(consumer));
            }
            assertEquals(expected, series(prometheus.scrape()));
        }
        assertEquals(2, other.get("hollowcast.dataset.version").tag("dataset", "items").gauge().value());
        assertTrue(other.get("hollowcast.refresh.duration").functionTimer().count() >= 1);
    }

    @Test
    void aRegistryThatOutlivesTheContextShowsTheNextOne() {
        var prometheus = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
        var composite = new CompositeMeterRegistry().add(prometheus);
        try (var parent = new AnnotationConfigApplicationContext()) {
            parent.registerBean(MeterRegistry.class, () -> composite);
            parent.refresh();
            for (int version = 1; version <= 2; version++) {
                try (var child = new AnnotationConfigApplicationContext()) {
                    child.setParent(parent);
                    child.getEnvironment().getPropertySources().addFirst(new MapPropertySource("test", properties));
                    child.register(HollowcastAutoConfiguration.class);
                    child.refresh();
                    assertEquals(version, prometheus.get("hollowcast.dataset.version").gauge().value());
                }
                assertEquals(Map.of(), series(prometheus.scrape()));
                items.publish("Shop", "id", "{\"id\": 1}");
            }
        }
    }

    @Test
    void consumersOutliveTheWebServer() {
        var served = new ArrayList<Long>();
        context.registerBean(SmartLifecycle.class, () -> new SmartLifecycle() {
            private Consumer consumer;

            @Override
            public void start() {
                consumer = context.getBean(Consumer.class);
            }

            @Override
            public void stop() {
                consumer.refresh();
                served.add(consumer.state().version());
            }

            @Override
            public boolean isRunning() {
                return consumer != null;
            }
        });
        start();
        Consumer consumer = context.getBean(Consumer.class);
        context.close();
        assertEquals(List.of(1L), served);
        assertThrows(IllegalStateException.class, consumer::refresh);
    }

    @Test
    void actuatorMicrometerAndJacksonAreOptional() throws Exception {
        var jars = new ArrayList<URL>();
        for (String jar : System.getProperty("java.class.path").split(":")) {
            if (!jar.matches(".*(actuator|health|micrometer-core|prometheus|jackson).*")) {
                jars.add(Path.of(jar).toUri().toURL());
            }
        }
        ClassLoader before = Thread.currentThread().getContextClassLoader();
        try (var loader = new URLClassLoader(jars.toArray(URL[]::new), ClassLoader.getPlatformClassLoader())) {
            Thread.currentThread().setContextClassLoader(loader);
            Class<?> bare = loader.loadClass(Bare.class.getName());
            Object beans = bare.getMethod("beans", Map.class).invoke(null, properties);
            assertTrue(beans.toString().contains("items"));
            assertFalse(beans.toString().matches(".*(Meters|Health|Jackson).*"), beans.toString());
        } finally {
            Thread.currentThread().setContextClassLoader(before);
        }
    }

    /** Runs in a class loader without the optional libraries. */
    public static final class Bare {
        private Bare() { }

        /** Returns the names of all beans. */
        public static List<String> beans(Map<String, Object> properties) {
            try (var context = new AnnotationConfigApplicationContext()) {
                context.getEnvironment().getPropertySources().addFirst(new MapPropertySource("test", properties));
                context.register(HollowcastAutoConfiguration.class);
                context.refresh();
                return List.of(context.getBeanDefinitionNames());
            }
        }
    }

    /** Returns the values by name and labels. The two libraries spell numbers and order labels differently. */
    private static Map<String, Double> series(String text) {
        var series = new TreeMap<String, Double>();
        text.lines().filter(line -> line.startsWith("hollowcast_")).forEach(line -> {
            int end = line.lastIndexOf(' ');
            series.put(Stream.of(line.substring(0, end).replace(".0\"", "\"").split("[{,}]")).sorted().toList() + "",
                    Double.valueOf(line.substring(end + 1)));
        });
        return series;
    }

    private void set(String property, String value) {
        properties.put("hollowcast.datasets." + property, value);
    }

    private void start() {
        context.getEnvironment().getPropertySources().addFirst(new MapPropertySource("test", properties));
        context.register(HollowcastAutoConfiguration.class);
        context.refresh();
    }
}
