package hollowcast;

import hollowcast.Run.Group;

/** Iterates over the rows of groups that are not dead. */
abstract class GroupCursor extends Cursor {
    /** Whether the rows of each group are read from its end. */
    final boolean isReversed;
    private Group group;
    private int bytesLeft;

    GroupCursor(boolean isReversed) {
        this.isReversed = isReversed;
    }

    /** Returns the next group, or null at each call after the last one. */
    abstract Group nextGroup();

    @Override
    Struct advance() {
        Struct record = null;
        while (record == null) {
            if (bytesLeft == 0) {
                group = nextGroup();
                if (group == null) {
                    return null;
                }
                bytesLeft = group.end() - group.rows();
            } else {
                record = group.run().recordAt(isReversed ? group.rows() + bytesLeft - 4 : group.end() - bytesLeft);
                bytesLeft -= 4;
            }
        }
        return record;
    }
}
