package hollowcast;

/** A class of {@code hollowcast generate} that reads a struct. */
public interface TypedStruct {
    /** Returns the struct that it reads, which also has the fields that the code does not know. */
    Struct struct();
}
