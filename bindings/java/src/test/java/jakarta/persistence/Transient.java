package jakarta.persistence;

import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;

/** Stands in for JPA's annotation, which the library finds by its name. */
@Retention(RetentionPolicy.RUNTIME)
public @interface Transient { }
