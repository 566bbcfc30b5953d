package hollowcast.spring;

import hollowcast.Consumer;
import hollowcast.ConsumerBuilder;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.handler.NoUnboundElementsBindHandler;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName.Form;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.context.properties.source.IterableConfigurationPropertySource;
import org.springframework.boot.context.properties.source.UnboundElementsSourceFilter;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationContextAware;
import org.springframework.core.env.Environment;

/** Binds the properties of a dataset when its bean is created, and warns of datasets that came too late for one. */
final class ConsumerFactory implements ApplicationContextAware, SmartInitializingSingleton {
    private static final ConfigurationPropertyName DATASETS = ConfigurationPropertyName.of("hollowcast.datasets");

    /** The datasets that have a bean. */
    private final List<String> names;
    private ApplicationContext context;

    ConsumerFactory(String[] names) {
        this.names = List.of(names);
    }

    /** Returns the prefix of each dataset's properties by its name. It reads no value, as one may not exist yet. */
    static Map<String, ConfigurationPropertyName> datasetsIn(Environment environment) {
        var prefixes = new LinkedHashMap<String, ConfigurationPropertyName>();
        for (ConfigurationPropertySource source : ConfigurationPropertySources.get(environment)) {
            if (source instanceof IterableConfigurationPropertySource properties) {
                properties.stream().filter(DATASETS::isAncestorOf)
                        .map(property -> property.chop(DATASETS.getNumberOfElements() + 1))
                        .forEach(prefix -> prefixes.putIfAbsent(prefix.getLastElement(Form.ORIGINAL), prefix));
            }
        }
        return prefixes;
    }

    @Override
    public void setApplicationContext(ApplicationContext applicationContext) {
        context = applicationContext;
    }

    /** Is the factory method of the beans that {@link ConsumerBeans} defines. */
    Consumer start(String name) {
        var refuseTypos = new NoUnboundElementsBindHandler(BindHandler.DEFAULT, new UnboundElementsSourceFilter());
        Dataset dataset = Binder.get(context.getEnvironment())
                .bindOrCreate(prefixOf(name), Bindable.of(Dataset.class), refuseTypos);
        ConsumerBuilder builder = dataset.builder(name);
        context.getBeanProvider(ConsumerCustomizer.class).orderedStream()
                .forEach(customizer -> customizer.customize(name, builder));
        return builder.start(dataset.startTimeout());
    }

    @Override
    public void afterSingletonsInstantiated() {
        List<ConfigurationPropertyName> known = names.stream().map(this::prefixOf).toList();
        datasetsIn(context.getEnvironment()).forEach((name, prefix) -> {
            if (!known.contains(prefix)) {
                System.getLogger("hollowcast").log(System.Logger.Level.WARNING, "the dataset " + name + " has no"
                        + " Consumer bean, because its properties appeared after the beans were defined; add " + prefix
                        + ".url to application.properties with any value, and repeat process-aot if you use it");
            }
        });
    }

    /** After AOT processing, the name may be missing, or be spelled as in an environment variable. */
    private ConfigurationPropertyName prefixOf(String name) {
        return datasetsIn(context.getEnvironment())
                .getOrDefault(name, ConfigurationPropertyName.adapt(DATASETS + "." + name, '.'));
    }
}
