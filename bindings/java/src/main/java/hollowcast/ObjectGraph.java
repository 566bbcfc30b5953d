package hollowcast;

import hollowcast.ObjectPlan.Stage;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;

/**
 * Builds objects with all that they refer to, in one thread. Each referenced record becomes one object.
 *
 * <p>It first finds the records, and then builds them from the leaves up. Neither step recurses along references,
 * because a chain can be long.
 */
final class ObjectGraph {
    private final State state;
    private final Map<Identity, Node> nodes = new HashMap<>();
    private final Deque<Visit> visits = new ArrayDeque<>();

    private record Identity(ObjectPlan plan, ByteBuffer key) { }

    private record Visit(Node node, boolean isLeaving) { }

    private static final class Node {
        ObjectPlan plan;
        Struct struct;
        Object object;
        boolean isEntered;
        boolean isLeft;
        boolean isUnderConstruction;
    }

    ObjectGraph(State state) {
        this.state = state;
    }

    Object read(ObjectPlan plan, Struct struct) {
        try {
            Node root = node(plan, struct);
            build(root);
            return root.object;
        } catch (RuntimeException failure) {
            // Later records must not get objects that are half built.
            nodes.clear();
            visits.clear();
            throw failure;
        }
    }

    void discover(ObjectPlan plan, Slot reference, Object key) {
        visits.push(new Visit(node(plan, follow(reference, key)), false));
    }

    Object referenced(ObjectPlan plan, Slot reference, Object key) {
        return objectOf(node(plan, follow(reference, key)));
    }

    private Struct follow(Slot reference, Object key) {
        Struct found = state.find(reference, key);
        if (found == null) {
            throw new IllegalArgumentException(reference + " refers to the " + reference.references() + " " + key
                    + ", which does not exist; publish with noDangling, or declare the field as the class of the key");
        }
        return found;
    }

    private void build(Node root) {
        var leavesFirst = new ArrayList<Node>();
        boolean hasCycle = false;
        for (Visit visit = new Visit(root, false); visit != null; visit = visits.poll()) {
            Node node = visit.node;
            if (visit.isLeaving) {
                node.isLeft = true;
                leavesFirst.add(node);
            } else if (node.isEntered) {
                hasCycle |= !node.isLeft;
            } else {
                node.isEntered = true;
                node.object = node.plan.begin(node.struct);
                visits.push(new Visit(node, true));
                node.plan.discover(node.struct, this);
            }
        }
        for (Node node : leavesFirst) {
            fill(node, Stage.REFERENCES);
            if (!hasCycle) {
                fill(node, Stage.COLLECTIONS);
            }
        }
        if (hasCycle) {
            leavesFirst.forEach(node -> fill(node, Stage.COLLECTIONS));
        }
    }

    private void fill(Node node, Stage stage) {
        Object object = objectOf(node);
        if (!(object instanceof Record)) {
            node.plan.fill(object, node.struct, stage, this);
        }
    }

    private Object objectOf(Node node) {
        if (node.object == null) {
            if (node.isUnderConstruction) {
                throw new IllegalArgumentException("the references lead back to the same " + node.plan.type.getName()
                        + ", which a Java record cannot do; use a class, or declare the field as the class of the key");
            }
            node.isUnderConstruction = true;
            node.object = node.plan.create(node.struct, this);
        }
        return node.object;
    }

    private Node node(ObjectPlan plan, Struct struct) {
        Node node = plan.key == null ? new Node() : nodes.computeIfAbsent(
                new Identity(plan, ByteBuffer.wrap(Keys.of(struct, plan.key))), absent -> new Node());
        if (node.plan == null) {
            node.plan = plan;
            node.struct = struct;
        }
        return node;
    }
}
