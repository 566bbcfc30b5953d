import java.util.List;

/** The records of the datasets. */
interface Item {
    String name();

    String group();

    long number();

    default long sum() {
        return name().length() + group().length() + number();
    }

    record Three(String name, String group, long number) implements Item { }

    /** The note is stored last, behind all lists. */
    record Last(String name, String note, long number) {
        long sum() {
            return name.length() + note.length() + number;
        }
    }

    record Airport(String key, String iata, String name, String city, String subd, String group, long number,
            double lat, double lon, String tz, String lid, String note) implements Item { }

    record City(String key, String name, double latitude, double longitude, String group, long number,
            String timezone, String admin1code, List<String> alternatenames, String note) implements Item { }

    record Feature(String key, String group, String description, String name, List<String> specUrl, List<String> tags,
            Status status, List<Support> support, long number, String note) implements Item { }

    record Status(boolean deprecated, boolean experimental, boolean standardTrack) { }

    record Support(String browser, boolean supported, String versionAdded, String versionRemoved, String versionLast,
            Boolean partialImplementation, String prefix, String alternativeName, List<Flag> flags,
            List<String> implUrl, List<String> notes) { }

    record Flag(String type, String name, String valueToSet) { }
}
