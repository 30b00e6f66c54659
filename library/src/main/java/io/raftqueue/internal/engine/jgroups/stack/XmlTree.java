package io.raftqueue.internal.engine.jgroups.stack;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.regex.Pattern;
import javax.xml.parsers.ParserConfigurationException;
import javax.xml.parsers.SAXParserFactory;
import org.jgroups.conf.XmlNode;
import org.xml.sax.Attributes;
import org.xml.sax.InputSource;
import org.xml.sax.SAXException;
import org.xml.sax.SAXParseException;
import org.xml.sax.helpers.DefaultHandler;

/**
 * Reads XML into the nodes of JGroups. Its own parser silently drops single-quoted values and backslashes, ignores the
 * encoding, and accepts a truncated file.
 */
final class XmlTree extends DefaultHandler {
    private static final Pattern BARE_AMPERSAND = Pattern.compile("&(?!#?\\w+;)");

    private final Deque<XmlNode> open = new ArrayDeque<>();

    private XmlTree(XmlNode document) {
        open.push(document);
    }

    /** Returns the root element. */
    static XmlNode parse(InputStream in) throws IOException {
        var document = new XmlNode("document");
        try {
            SAXParserFactory.newDefaultInstance()
                    .newSAXParser()
                    .parse(toStandardXml(in.readAllBytes()), new XmlTree(document));
        } catch (SAXParseException e) {
            throw new IOException("line " + e.getLineNumber() + ": " + e.getMessage(), e);
        } catch (SAXException | ParserConfigurationException e) {
            throw new IOException(e.getMessage(), e);
        }
        return document.getChildren().get(0);
    }

    /** Rewrites what only JGroups accepts: escaped quotes and backslashes, bare ampersands, and comments anywhere. */
    private static InputStream toStandardXml(byte[] file) {
        // Latin-1 keeps the bytes of every encoding that extends ASCII, for the parser to decode.
        Charset charset = switch (file.length == 0 ? 0 : file[0] & 0xFF) {
            case 0xFF -> StandardCharsets.UTF_16LE;
            case 0xFE -> StandardCharsets.UTF_16BE;
            default -> StandardCharsets.ISO_8859_1;
        };
        String xml = BARE_AMPERSAND
                .matcher(withoutComments(new String(file, charset)))
                .replaceAll("&amp;")
                .replace("\\\\", "&#92;")
                .replace("\\\"", "&quot;");
        return new ByteArrayInputStream(xml.getBytes(charset));
    }

    /** Comments may be nested. Their line breaks stay, so that errors name the right line. */
    private static String withoutComments(String xml) {
        var kept = new StringBuilder();
        int depth = 0;
        int at = 0;
        while (at < xml.length()) {
            if (xml.startsWith("<!--", at)) {
                depth++;
                at += "<!--".length();
            } else if (depth > 0 && xml.startsWith("-->", at)) {
                depth--;
                at += "-->".length();
            } else {
                char next = xml.charAt(at++);
                if (depth == 0 || next == '\n') {
                    kept.append(next);
                }
            }
        }
        return kept.toString();
    }

    @Override
    public void startElement(String uri, String localName, String name, Attributes attributes) {
        var element = new XmlNode(name);
        for (int i = 0; i < attributes.getLength(); i++) {
            element.addAttribute(attributes.getQName(i), attributes.getValue(i));
        }
        open.element().addChild(element);
        open.push(element);
    }

    @Override
    public void endElement(String uri, String localName, String name) {
        open.pop();
    }

    /** Nothing is fetched, and skipping the reference could leave a protocol out. */
    @Override
    public InputSource resolveEntity(String publicId, String systemId) throws SAXException {
        throw new SAXException("its DOCTYPE refers to " + systemId + ", which is not read");
    }
}
