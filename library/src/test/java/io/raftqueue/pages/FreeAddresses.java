package io.raftqueue.pages;

import io.raftqueue.simulation.FreePorts;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.regex.Pattern;

/** Maps each address in a page to a free loopback address, consistently. */
public final class FreeAddresses {
    /** The hosts and ports that examples use. An address without a host is mapped to loopback too. */
    private static final Pattern ADDRESS =
            Pattern.compile("\\b(?:localhost|host\\d|app\\d|127\\.0\\.0\\.1):(3\\d{3})\\b"
                    + "|(?<==):(3\\d{3})\\b|(?<=port=)(9010)\\b");

    private final Map<String, Integer> ports = new LinkedHashMap<>();

    /** Replaces the addresses in the text with free ones. */
    public String free(String text) {
        return ADDRESS.matcher(text).replaceAll(found -> {
            int free = ports.computeIfAbsent(found.group(), each -> FreePorts.one());
            return found.group(3) == null ? "localhost:" + free : Integer.toString(free);
        });
    }

    /** Reverses {@link #free}. */
    public String restore(String text) {
        String shown = text;
        for (Map.Entry<String, Integer> each : ports.entrySet()) {
            shown = shown.replace("localhost:" + each.getValue(), each.getKey());
        }
        return shown;
    }
}
