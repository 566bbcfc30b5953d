package hollowcast.spring;

import hollowcast.Consumer;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;

/** The service of {@link AotTest}. It takes the name of its dataset, so generated code must keep the qualifier. */
@Configuration(value = "items", proxyBeanMethods = false)
@Import(HollowcastAutoConfiguration.class)
public class AotService {
    @Bean
    String title(@Qualifier("items") Consumer consumer) {
        return consumer.state().table("Item").get(1).getString("title");
    }

    /** Prints a title, and ends. */
    public static void main(String[] arguments) {
        var application = new SpringApplicationBuilder(AotService.class).web(WebApplicationType.NONE);
        try (var context = application.main(AotService.class).run(arguments)) {
            System.out.println("read " + context.getBean("title"));
        }
    }
}
