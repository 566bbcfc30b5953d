package hollowcast;

/** A check that also tells the agent which fields the program needs. It has no effect that the program sees. */
interface Requirement extends Consumer.Check { }
