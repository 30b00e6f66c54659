package io.raftqueue.internal.text;

import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;

/**
 * Decodes files in which only ASCII characters matter, such as tokens and PEM. Windows editors and shells save them as
 * UTF-16 or with a byte order mark (BOM).
 */
public final class AsciiFile {
    private AsciiFile() {}

    /** Returns the text without a BOM. The result for non-ASCII characters is unspecified. */
    public static String text(byte[] bytes) {
        int first = bytes.length < 2 ? 0 : ((bytes[0] & 0xff) << 8) | (bytes[1] & 0xff);
        Charset charset = first == 0xfffe || first == 0xfeff ? StandardCharsets.UTF_16 : StandardCharsets.ISO_8859_1;
        boolean hasBom = first == 0xefbb && bytes.length > 2 && (bytes[2] & 0xff) == 0xbf;
        return new String(bytes, hasBom ? 3 : 0, bytes.length - (hasBom ? 3 : 0), charset);
    }
}
