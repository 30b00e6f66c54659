package io.raftqueue.server.client.terminal;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.function.Consumer;

/**
 * Handles every SIGINT, SIGTERM and SIGHUP, whereas a shutdown hook sees only the first. The JDK's signal class is not
 * public API, so it is called by reflection, as JLine does. If that fails, signals terminate the program.
 */
public final class Signals {
    private static final List<String> NAMES = List.of("INT", "TERM", "HUP");

    private Signals() {}

    /** Returns the exit code of a process that the signal terminated. */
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
     * @param listener receives the signal name, on a separate thread
     */
    public static void onSignal(Consumer<String> listener) {
        onSignal(NAMES, listener);
    }

    /** Like {@link #onSignal(Consumer)}, for the signals of these names, such as {@code HUP}. */
    @SuppressWarnings("ReferenceEquality")
    public static void onSignal(List<String> names, Consumer<String> listener) {
        try {
            Class<?> signal = Class.forName("sun.misc.Signal");
            Class<?> handler = Class.forName("sun.misc.SignalHandler");
            Object ignored = handler.getField("SIG_IGN").get(null);
            var handle = signal.getMethod("handle", signal, handler);
            for (String name : names) {
                InvocationHandler invocationHandler = (proxy, method, arguments) -> switch (method.getName()) {
                    case "handle" -> {
                        listener.accept(name);
                        yield null;
                    }
                    case "hashCode" -> System.identityHashCode(proxy);
                    case "equals" -> proxy == arguments[0];
                    default -> name;
                };
                Object instance = signal.getConstructor(String.class).newInstance(name);
                Object previous = handle.invoke(
                        null,
                        instance,
                        Proxy.newProxyInstance(
                                Signals.class.getClassLoader(), new Class<?>[] {handler}, invocationHandler));
                if (previous == ignored) { // keep ignoring it, as set up by nohup or by a shell for background jobs
                    handle.invoke(null, instance, ignored);
                }
            }
        } catch (ReflectiveOperationException e) {
            // Signals then terminate the program, and its messages are redelivered when their leases expire.
        }
    }
}
