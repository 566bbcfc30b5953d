package hollowcast;

import static java.nio.charset.StandardCharsets.US_ASCII;

import hollowcast.HollowcastException.Kind;
import java.io.BufferedReader;
import java.io.Closeable;
import java.io.IOException;
import java.io.Reader;
import java.io.Writer;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Supplier;

/**
 * A socket or a child, which carries the conversations with one agent and ends with the last of them.
 *
 * <p>It reads and writes on threads of its own. An interrupted thread of the user would close a socket by writing to
 * it, an agent that does not read would block that thread, and a slow listener would hold up other conversations.
 */
final class Link {
    /** The children that take further conversations, by their commands. It also guards {@link #lastNumber}. */
    private static final Map<List<String>, Link> SHARED = new HashMap<>();
    private static final String END = "";

    /** The folder of the socket; null for a child. */
    final Path folder;
    /** Whether each line begins with the number of its conversation, as it does with a child. */
    private final boolean isShared;
    /** Whether the link was ended because the agent hangs. */
    volatile boolean hangs;

    private final Reader input;
    private final Writer output;
    private final Closeable agent;
    /** The conversations by the beginning of their lines. */
    private final Map<String, Connection> conversations = new ConcurrentHashMap<>();
    private final BlockingQueue<String> unsent = new LinkedBlockingQueue<>();
    private final CompletableFuture<Void> written = new CompletableFuture<>();
    private long lastNumber;
    /** Tells why a child that has ended without a word cannot run. */
    private Supplier<Optional<String>> obstacle = Optional::empty;

    private Link(Path folder, Reader input, Writer output, Closeable agent) {
        this.folder = folder;
        isShared = folder == null;
        this.input = input;
        this.output = output;
        this.agent = agent;
        if (isShared) {
            send("multiplex 1\n");
        }
    }

    static Connection toSocket(Path path, String hello) {
        try {
            SocketChannel socket = SocketChannel.open(UnixDomainSocketAddress.of(path));
            // The streams of a channel would share a lock, so that a read blocks all writes.
            return new Link(path.toAbsolutePath().getParent(), Channels.newReader(socket, US_ASCII),
                    Channels.newWriter(socket, US_ASCII), socket).begin(hello);
        } catch (IOException cause) {
            throw new HollowcastException(
                    Kind.UNAVAILABLE, "the agent at " + path + " does not answer: " + cause.getMessage(), cause);
        }
    }

    /** Begins a conversation with a child. If the program is null, {@link Programs} finds it. */
    static Connection toChild(Path program, List<String> arguments, String hello) {
        try {
            var command = new ArrayList<>(
                    List.of(program == null ? Programs.hollowcast(arguments) : program.toString(), "agent", "--stdio"));
            command.addAll(arguments);
            synchronized (SHARED) {
                Link link = SHARED.get(command);
                if (link == null) {
                    Process child = Launcher.start(
                            new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT));
                    link = new Link(null, child.inputReader(US_ASCII), child.outputWriter(US_ASCII),
                            () -> kill(child.toHandle()));
                    link.obstacle = () -> Launcher.obstacle(command.get(0), child);
                    SHARED.put(command, link);
                }
                return link.begin(hello);
            }
        } catch (IOException cause) {
            throw notStarted(cause.getMessage(), cause);
        }
    }

    private static HollowcastException notStarted(String reason, Throwable cause) {
        return new HollowcastException(Kind.INVALID, "cannot start the agent: " + reason, cause);
    }

    /** Sends lines. If the agent is gone, its conversations learn of that when they read. */
    void send(String lines) {
        unsent.add(lines);
    }

    boolean isUnsent(String lines) {
        return unsent.contains(lines);
    }

    /** Ends our side of a conversation, and the link if there is no other. */
    void remove(String prefix) {
        synchronized (SHARED) {
            if (conversations.remove(prefix) != null) {
                // The program lives on, so this is no death.
                send(prefix + "detach\n" + (isShared ? prefix + "close\n" : ""));
            }
            if (!conversations.isEmpty()) {
                return;
            }
            SHARED.values().remove(this);
        }
        end(Connection.lost(null));
    }

    /** Ends all conversations, and kills a child. Any thread can call it, also again. */
    void end(HollowcastException reason) {
        synchronized (SHARED) {
            SHARED.values().remove(this);
            conversations.values().forEach(conversation -> conversation.end(reason));
        }
        send(END);
        if (folder != null) {
            // An agent on a socket lives on, and needs the last lines.
            Launcher.within(1, written);
        }
        try {
            agent.close();
        } catch (IOException alreadyGone) {
            // There is nothing left to end.
        }
    }

    private Connection begin(String hello) {
        String prefix = isShared ? (lastNumber + 1) + " " : "";
        var conversation = new Connection(this, prefix);
        // A running agent may answer at once, and lines for an unknown conversation are dropped.
        conversations.put(prefix, conversation);
        conversation.request(hello + "start\nping\n", conversation.start);
        if (lastNumber++ == 0) {
            Follower.daemon("hollowcast-reader", this::read).start();
            Follower.daemon("hollowcast-writer", this::write).start();
        }
        return conversation;
    }

    private void read() {
        Throwable cause = null;
        try (var lines = new BufferedReader(input)) {
            for (String text = lines.readLine(); text != null; text = lines.readLine()) {
                obstacle = Optional::empty;
                String prefix = isShared ? text.substring(0, text.indexOf(' ') + 1) : "";
                Connection conversation = conversations.get(prefix);
                if (conversation != null) {
                    conversation.receive(Line.parse(text.substring(prefix.length())));
                }
            }
        } catch (IOException | RuntimeException | Error broken) {
            cause = broken;
        }
        end(obstacle.get().map(reason -> notStarted(reason, null)).orElse(Connection.lost(cause)));
    }

    private void write() {
        try {
            for (String lines = unsent.take(); !lines.equals(END); lines = unsent.take()) {
                output.write(lines);
                output.flush();
            }
            output.close();
        } catch (IOException | InterruptedException over) {
            // The thread that reads learns of the end too, after the last words of the agent.
        }
        written.complete(null);
    }

    /** The child may be a script around the agent. One that waits for a dead disk does not even end when killed. */
    private static void kill(ProcessHandle child) {
        List<ProcessHandle> descendants = child.isAlive() ? child.descendants().toList() : List.of();
        child.destroyForcibly();
        descendants.forEach(ProcessHandle::destroyForcibly);
        Launcher.within(2, child.onExit());
    }
}
