package hollowcast;

/** Takes the changes of a version; see {@link Producer#runIncrementalCycle}. The last change of a key counts. */
public final class IncrementalCycle extends Cycle {
    IncrementalCycle(Draft draft) {
        super(draft);
    }

    /**
     * Adds an object as it is now, or replaces the record with its key. So it does with the objects with a key that it
     * refers to, unless this cycle adds or deletes them itself. One of those that has only its key, and otherwise
     * nulls, leaves its stored record as it is.
     */
    @Override
    public void add(Object record) {
        draft.upsert(record);
    }

    /** Is {@link #add} under the name that Netflix Hollow has for it. */
    public void addOrModify(Object record) {
        add(record);
    }

    /** Removes the record with the key of an object, if there is one. The records that it refers to stay. */
    public void delete(Object record) {
        draft.delete(record);
    }

    /** Removes the record with a key, if there is one. The key has a value for each of its fields. */
    public void deleteByKey(Class<?> type, Object... key) {
        draft.delete(type, key);
    }
}
