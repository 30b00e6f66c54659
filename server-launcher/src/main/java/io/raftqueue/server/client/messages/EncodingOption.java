package io.raftqueue.server.client.messages;

import io.raftqueue.server.client.terminal.CommandFailure;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** A picocli mixin for commands that read text from stdin. */
final class EncodingOption {
    static final String REMEDY = "specify the input's encoding, such as --encoding=windows-1252";

    @Option(
            names = "--encoding",
            paramLabel = "NAME",
            description = "Encoding of input without a byte order mark, such as windows-1252 or UTF-16LE. It is "
                    + "converted to UTF-8. Default: UTF-8.")
    private @Nullable String name;

    boolean isSet() {
        return name != null;
    }

    Charset charset() {
        try {
            return name == null ? StandardCharsets.UTF_8 : Charset.forName(name);
        } catch (IllegalArgumentException e) {
            throw CommandFailure.usage(
                    "--encoding=" + name + " is unknown: use a name such as windows-1252 or UTF-16LE");
        }
    }
}
