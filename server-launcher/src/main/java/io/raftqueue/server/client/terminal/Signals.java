package io.raftqueue.server.client.terminal;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.function.Consumer;

/**
 * Hears Ctrl-C, SIGTERM and a terminal that closes, each time anew. A shutdown hook hears only the first. The class of the JDK
 * for it has no public name, so it is called by reflection, as JLine does. Where that fails, signals end the program.
 */
public final class Signals {
    private static final List<String> NAMES = List.of("INT", "TERM", "HUP");

    private Signals() {}

    /** That of a program which such a signal ended. */
    public static int exitCode(String signal) {
        return 128
                + switch (signal) {
                    case "HUP" -> 1;
                    case "INT" -> 2;
                    default -> 15;
                };
    }

    /**
     * Installs a handler for the signals.
     *
     * @param heard gets the name of the signal, on a thread of its own
     */
    public static void hear(Consumer<String> heard) {
        try {
            Class<?> signal = Class.forName("sun.misc.Signal");
            Class<?> handler = Class.forName("sun.misc.SignalHandler");
            Object ignored = handler.getField("SIG_IGN").get(null);
            var handle = signal.getMethod("handle", signal, handler);
            for (String name : NAMES) {
                InvocationHandler each = (proxy, method, arguments) -> switch (method.getName()) {
                    case "handle" -> {
                        heard.accept(name);
                        yield null;
                    }
                    case "hashCode" -> System.identityHashCode(proxy);
                    case "equals" -> proxy == arguments[0];
                    default -> name;
                };
                Object given = signal.getConstructor(String.class).newInstance(name);
                Object before = handle.invoke(
                        null,
                        given,
                        Proxy.newProxyInstance(Signals.class.getClassLoader(), new Class<?>[] {handler}, each));
                if (before == ignored) { // as nohup does, and a shell for what runs in the background
                    handle.invoke(null, given, ignored);
                }
            }
        } catch (ReflectiveOperationException e) {
            // They end the program then, and what it leased comes again when the leases end.
        }
    }
}
