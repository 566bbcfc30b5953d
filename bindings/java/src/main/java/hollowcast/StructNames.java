package hollowcast;

import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Turns the names of types, which can be any text, into those of Cap'n Proto, which have only letters and digits. */
final class StructNames {
    private static final Set<String> RESERVED = Set.of("Void", "Bool", "Int8", "Int16", "Int32", "Int64", "UInt8",
            "UInt16", "UInt32", "UInt64", "Float32", "Float64", "Text", "Data", "List", "AnyPointer", "Keys");

    private final Set<String> types;
    private final Map<String, String> owners = new HashMap<>();

    StructNames(Collection<String> all) {
        types = all.stream().map(StructNames::capitalised).collect(Collectors.toSet());
    }

    /** Returns the name of the struct for a type, if no other type is in its way. */
    static String of(String type) {
        return new StructNames(Set.of()).struct(type);
    }

    /** Returns the name of the struct for a type. */
    String struct(String type) {
        String name = capitalised(type);
        // The dataset's files have the structs MovieRows and MovieChanges for a type Movie.
        String stem = name.replaceFirst("(Rows|Changes)$", "");
        boolean isReserved = RESERVED.contains(name) || !stem.equals(name) && types.contains(stem);
        return claim(isReserved ? name + "Type" : name, "the type " + type);
    }

    String reference(String type) {
        return claim("ReferenceTo" + capitalised(type), "references to " + type);
    }

    String entry(String type) {
        return claim("EntryOf" + capitalised(type), "the entries of " + type);
    }

    private String claim(String name, String owner) {
        String other = owners.putIfAbsent(name, owner);
        if (other != null && !other.equals(owner)) {
            throw new IllegalArgumentException(
                    other + " and " + owner + " would both be called " + name + "; rename one type");
        }
        return name;
    }

    private static String capitalised(String name) {
        String words = joined(name);
        return words.matches("[A-Z].*") ? words : "Type" + words;
    }

    private static String joined(String name) {
        return Stream.of(name.split("[^A-Za-z0-9]+")).filter(word -> !word.isEmpty())
                .map(word -> Character.toUpperCase(word.charAt(0)) + word.substring(1)).collect(Collectors.joining());
    }
}
