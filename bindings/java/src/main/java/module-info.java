/** Reads and publishes Hollowcast datasets. Begin at {@link hollowcast.Consumer} or {@link hollowcast.Producer}. */
module hollowcast {
    requires static java.sql;

    exports hollowcast;
}
