package hollowcast.spring;

import hollowcast.Consumer;
import java.util.Set;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.beans.factory.support.AutowireCandidateQualifier;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.context.annotation.ImportBeanDefinitionRegistrar;
import org.springframework.core.env.Environment;
import org.springframework.core.type.AnnotationMetadata;

/**
 * Defines a {@link Consumer} for each dataset. Spring closes it after the web server and the beans that use it.
 *
 * <p>The definitions hold only names. So the values may appear later, and AOT processing can turn them into code.
 */
final class ConsumerBeans implements ImportBeanDefinitionRegistrar {
    private static final String FACTORY = ConsumerFactory.class.getName();

    private final Environment environment;

    ConsumerBeans(Environment environment) {
        this.environment = environment;
    }

    @Override
    public void registerBeanDefinitions(AnnotationMetadata importer, BeanDefinitionRegistry registry) {
        Set<String> names = ConsumerFactory.datasetsIn(environment).keySet();
        var factory = new RootBeanDefinition(ConsumerFactory.class);
        factory.getConstructorArgumentValues().addIndexedArgumentValue(0, names.toArray(String[]::new));
        registry.registerBeanDefinition(FACTORY, factory);
        for (String name : names) {
            var bean = new RootBeanDefinition();
            bean.setTargetType(Consumer.class);
            bean.setFactoryBeanName(FACTORY);
            bean.setUniqueFactoryMethodName("start");
            bean.getConstructorArgumentValues().addIndexedArgumentValue(0, name);
            bean.setDestroyMethodName("close");
            // Even a service with lazy beans must not get ready without its data.
            bean.setLazyInit(false);
            bean.addQualifier(new AutowireCandidateQualifier(Qualifier.class, name));
            // A class Movies of the service has taken the name "movies".
            registry.registerBeanDefinition(registry.isBeanNameInUse(name) ? name + "Consumer" : name, bean);
        }
    }
}
