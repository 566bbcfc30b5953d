package hollowcast;

import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.RecordComponent;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Creates objects by reflection. */
final class Instances {
    private Instances() { }

    interface Call<T> {
        T run() throws ReflectiveOperationException;
    }

    static <T> T call(Call<T> call) {
        try {
            return call.run();
        } catch (ReflectiveOperationException failure) {
            throw explain(failure);
        }
    }

    static IllegalArgumentException explain(ReflectiveOperationException failure) {
        return failure instanceof InvocationTargetException
                ? new IllegalArgumentException("the constructor has thrown " + failure.getCause(), failure.getCause())
                : new IllegalArgumentException(failure + "; open the package to the module hollowcast", failure);
    }

    /** Uses the constructor without arguments. */
    static Supplier<Object> constructed(Class<?> type) throws NoSuchMethodException {
        Constructor<?> constructor = type.getDeclaredConstructor();
        constructor.trySetAccessible();
        return () -> call(constructor::newInstance);
    }

    /** Uses the constructor without arguments. If there is none, no constructor runs, as in Java's serialization. */
    static Supplier<Object> blank(Class<?> type) {
        try {
            return constructed(type);
        } catch (NoSuchMethodException none) {
            try {
                Class<?> factory = Class.forName("sun.reflect.ReflectionFactory");
                var constructor = (Constructor<?>) factory
                        .getMethod("newConstructorForSerialization", Class.class, Constructor.class).invoke(
                                factory.getMethod("getReflectionFactory").invoke(null), type,
                                Object.class.getConstructor());
                return () -> call(constructor::newInstance);
            } catch (ReflectiveOperationException unsupported) {
                throw new IllegalArgumentException(type.getName() + " has no constructor without arguments; add one,"
                        + " or add the module jdk.unsupported", unsupported);
            }
        }
    }

    static Constructor<?> canonical(Class<?> record) {
        Constructor<?> constructor = call(() -> record.getDeclaredConstructor(
                Stream.of(record.getRecordComponents()).map(RecordComponent::getType).toArray(Class<?>[]::new)));
        constructor.trySetAccessible();
        return constructor;
    }
}
