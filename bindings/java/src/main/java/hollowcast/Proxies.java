package hollowcast;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.Optional;
import java.util.stream.Stream;

/** Handles the proxies of Hibernate and Spring. They pass calls on to another object, and their fields are empty. */
final class Proxies {
    private static final ClassValue<Optional<Class<?>>> MARKERS = new ClassValue<>() {
        @Override
        protected Optional<Class<?>> computeValue(Class<?> type) {
            return Stream.of(type.getInterfaces())
                    .filter(marker -> marker.getName().matches(".*(Hibernate|Spring)Proxy")).findAny();
        }
    };

    private Proxies() { }

    /** Returns the entity behind a lazy reference of Hibernate, or the object itself if it is no proxy. */
    static Object unwrap(Object object) {
        Class<?> marker = MARKERS.get(object.getClass()).orElse(null);
        if (marker == null) {
            return object;
        }
        try {
            Method initializer = marker.getMethod("getHibernateLazyInitializer");
            return initializer.getReturnType().getMethod("getImplementation").invoke(initializer.invoke(object));
        } catch (InvocationTargetException failure) {
            throw new IllegalArgumentException("cannot load a lazy reference: " + failure.getCause()
                    + "; fetch it first, or run the cycle in the transaction", failure.getCause());
        } catch (ReflectiveOperationException other) {
            throw refusal(object.getClass());
        }
    }

    static void refuse(Class<?> type) {
        if (MARKERS.get(type).isPresent()) {
            throw refusal(type);
        }
    }

    private static IllegalArgumentException refusal(Class<?> type) {
        return new IllegalArgumentException(type.getName() + " is a proxy, whose fields are empty; use the object"
                + " behind it, such as that from Hibernate.unproxy");
    }
}
