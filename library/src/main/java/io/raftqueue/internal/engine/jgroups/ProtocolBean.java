package io.raftqueue.internal.engine.jgroups;

import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.regex.Pattern;
import javax.management.Attribute;
import javax.management.AttributeList;
import javax.management.AttributeNotFoundException;
import javax.management.DynamicMBean;
import javax.management.MBeanAttributeInfo;
import javax.management.MBeanInfo;
import javax.management.ReflectionException;
import org.jgroups.jmx.ResourceDMBean;
import org.jgroups.stack.Protocol;
import org.jspecify.annotations.Nullable;

/**
 * JGroups' MBean of a protocol, read-only: its operations and setters could bypass Raft, open ports and write files.
 * Values are numbers, booleans or text, so a console needs no JGroups classes.
 */
final class ProtocolBean implements DynamicMBean {
    private static final Pattern SECRET =
            Pattern.compile("(?i)password|secret|token|auth_value|credential|access_key|connection_url");
    private static final Set<String> PLAIN = Set.of("boolean", "short", "int", "long", "double");
    private static final Set<String> COUNTERS =
            Set.of(LongAdder.class.getName(), AtomicLong.class.getName(), AtomicInteger.class.getName());
    private static final String TEXT = String.class.getName();

    private final ResourceDMBean bean;
    private final Map<String, MBeanAttributeInfo> attributes = new TreeMap<>();
    private final MBeanInfo info;

    ProtocolBean(Protocol protocol) {
        bean = new ResourceDMBean(protocol);
        for (MBeanAttributeInfo attribute : bean.getMBeanInfo().getAttributes()) {
            String name = attribute.getName();
            String type = attribute.getType();
            if (attribute.isReadable() && !SECRET.matcher(name).find()) {
                String shown = PLAIN.contains(type) ? type : COUNTERS.contains(type) ? "long" : TEXT;
                attributes.put(
                        name, new MBeanAttributeInfo(name, shown, attribute.getDescription(), true, false, false));
            }
        }
        info = new MBeanInfo(
                protocol.getClass().getName(),
                "The JGroups protocol " + protocol.getName(),
                attributes.values().toArray(MBeanAttributeInfo[]::new),
                null,
                null,
                null);
    }

    @Override
    public MBeanInfo getMBeanInfo() {
        return info;
    }

    @Override
    public @Nullable Object getAttribute(String name) throws AttributeNotFoundException {
        MBeanAttributeInfo attribute = attributes.get(name);
        if (attribute == null) {
            throw new AttributeNotFoundException(name);
        }
        return read(attribute);
    }

    private @Nullable Object read(MBeanAttributeInfo attribute) {
        Object value = bean.getAttribute(attribute.getName());
        if (attribute.getType().equals(TEXT)) {
            return value == null ? null : value.toString();
        }
        return attribute.getType().equals("long") && value instanceof Number number ? number.longValue() : value;
    }

    @Override
    public AttributeList getAttributes(String[] names) {
        var values = new AttributeList();
        for (String name : names) {
            MBeanAttributeInfo attribute = attributes.get(name);
            if (attribute != null) {
                values.add(new Attribute(name, read(attribute)));
            }
        }
        return values;
    }

    @Override
    public void setAttribute(Attribute attribute) throws AttributeNotFoundException {
        throw new AttributeNotFoundException(attribute.getName() + " is read-only: set it in the stack");
    }

    @Override
    public AttributeList setAttributes(AttributeList values) {
        return new AttributeList();
    }

    @Override
    public Object invoke(String operation, Object[] arguments, String[] signature) throws ReflectionException {
        throw new ReflectionException(new NoSuchMethodException(operation), "a protocol's MBean has no operations");
    }
}
