/** Reads a Hollowcast dataset from local memory, and keeps it up to date. Begin at {@link hollowcast.Consumer}. */
module hollowcast {
    exports hollowcast;
}
