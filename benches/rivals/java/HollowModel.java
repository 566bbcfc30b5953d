import com.netflix.hollow.core.schema.HollowListSchema;
import com.netflix.hollow.core.schema.HollowObjectSchema;
import com.netflix.hollow.core.schema.HollowObjectSchema.FieldType;
import com.netflix.hollow.core.write.HollowListTypeWriteState;
import com.netflix.hollow.core.write.HollowListWriteRecord;
import com.netflix.hollow.core.write.HollowObjectTypeWriteState;
import com.netflix.hollow.core.write.HollowObjectWriteRecord;
import com.netflix.hollow.core.write.HollowWriteStateEngine;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * The data model that a user of Netflix Hollow would choose for the values at one place in records. Objects, lists
 * and texts that mostly repeat get a type of their own, so that equal ones are stored once. Other values are inline.
 */
final class HollowModel {
    private final String name;
    private final Map<String, HollowModel> members = new TreeMap<>();
    private final Set<String> distinctTexts = new HashSet<>();
    private HollowModel element;
    private FieldType type = FieldType.STRING;
    private int texts;
    private HollowObjectSchema schema;

    HollowModel(String name) {
        this.name = name;
    }

    /** Makes room for a value. Repeated texts are counted only if it belongs to the first release. */
    void observe(Object value, boolean isFirst) {
        if (value instanceof Map<?, ?> object) {
            object.forEach((member, inner) -> members
                .computeIfAbsent((String) member, absent -> new HollowModel(name + "_" + absent))
                .observe(inner, isFirst));
        } else if (value instanceof List<?> list) {
            element = element == null ? new HollowModel(name + "_element") : element;
            list.forEach(inner -> element.observe(inner, isFirst));
        } else if (value instanceof String text && isFirst) {
            texts++;
            distinctTexts.add(text);
        } else if (value instanceof Boolean) {
            type = FieldType.BOOLEAN;
        } else if (value instanceof Number) {
            type = value instanceof Double || type == FieldType.DOUBLE ? FieldType.DOUBLE : FieldType.LONG;
        }
    }

    /** Adds the type of these values, and the types that it references. */
    void declare(HollowWriteStateEngine engine) {
        if (element != null) {
            element.declare(engine);
            engine.addTypeState(new HollowListTypeWriteState(new HollowListSchema(name, element.name)));
            return;
        }
        schema = new HollowObjectSchema(name, Math.max(1, members.size()));
        if (members.isEmpty()) {
            schema.addField("value", type);
        }
        members.forEach((member, model) -> {
            if (model.isInline()) {
                schema.addField(member, model.type);
            } else {
                model.declare(engine);
                schema.addField(member, FieldType.REFERENCE, model.name);
            }
        });
        engine.addTypeState(new HollowObjectTypeWriteState(schema));
    }

    /** Adds a value as a record, and returns its ordinal. */
    int write(HollowWriteStateEngine engine, Object value) {
        if (element != null) {
            HollowListWriteRecord record = new HollowListWriteRecord();
            if (value instanceof List<?> list) {
                list.forEach(inner -> record.addElement(element.write(engine, inner)));
            }
            return engine.add(name, record);
        }
        HollowObjectWriteRecord record = new HollowObjectWriteRecord(schema);
        if (value instanceof Map<?, ?> object) {
            object.forEach((member, inner) -> members.get(member).set(engine, record, (String) member, inner));
        } else if (value != null) {
            setInline(record, "value", value);
        }
        return engine.add(name, record);
    }

    private boolean isInline() {
        return element == null && members.isEmpty() && 2 * distinctTexts.size() >= texts;
    }

    private void set(HollowWriteStateEngine engine, HollowObjectWriteRecord record, String field, Object value) {
        if (value != null && isInline()) {
            setInline(record, field, value);
        } else if (value != null) {
            record.setReference(field, write(engine, value));
        }
    }

    private void setInline(HollowObjectWriteRecord record, String field, Object value) {
        switch (type) {
            case BOOLEAN -> record.setBoolean(field, (Boolean) value);
            case LONG -> record.setLong(field, (Long) value);
            case DOUBLE -> record.setDouble(field, ((Number) value).doubleValue());
            default -> record.setString(field, (String) value);
        }
    }
}
