package io.raftqueue.jmx;

import io.raftqueue.internal.base.access.Audit;
import io.raftqueue.internal.base.access.CurrentCaller;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Method;
import java.lang.reflect.Parameter;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import javax.management.MBeanAttributeInfo;
import javax.management.MBeanException;
import javax.management.MBeanInfo;
import javax.management.MBeanOperationInfo;
import javax.management.MBeanParameterInfo;
import javax.management.MBeanServer;
import javax.management.NotificationBroadcasterSupport;
import javax.management.ObjectName;
import javax.management.ReflectionException;
import javax.management.StandardEmitterMBean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** An MXBean that is described by the {@link Description} and {@link Impact} annotations of its interface, and logs changes. */
final class DescribedBean extends StandardEmitterMBean {
    /** What JConsole and VisualVM put into the field of a string parameter. */
    static final String PREFILLED_TEXT = "String";

    private static final Logger LOG = LoggerFactory.getLogger(DescribedBean.class);

    /** By interface. Each takes over 10 KB and a millisecond to build, so all beans of a kind share one. */
    private static final Map<Class<?>, MBeanInfo> INFOS = new ConcurrentHashMap<>();

    private volatile @Nullable ObjectName objectName;

    <B> DescribedBean(B bean, Class<B> type, NotificationBroadcasterSupport notifications) {
        super(bean, type, true, notifications);
    }

    @Override
    public MBeanInfo getMBeanInfo() {
        return INFOS.computeIfAbsent(getMBeanInterface(), type -> sorted(super.getMBeanInfo()));
    }

    @Override
    public ObjectName preRegister(MBeanServer server, ObjectName name) throws Exception {
        objectName = name;
        return super.preRegister(server, name);
    }

    /** Sorts attributes and operations, because reflection order is arbitrary and consoles do not sort. */
    private MBeanInfo sorted(MBeanInfo info) {
        MBeanAttributeInfo[] attributes = info.getAttributes();
        MBeanOperationInfo[] operations = info.getOperations();
        Arrays.sort(attributes, Comparator.comparing(MBeanAttributeInfo::getName));
        Arrays.sort(operations, Comparator.comparing(this::impact).thenComparing(MBeanOperationInfo::getName));
        return new MBeanInfo(
                info.getClassName(),
                info.getDescription(),
                attributes,
                info.getConstructors(),
                operations,
                info.getNotifications(),
                info.getDescriptor());
    }

    @Override
    public @Nullable Object invoke(String operation, @Nullable Object @Nullable [] arguments, String[] types)
            throws MBeanException, ReflectionException {
        List<@Nullable Object> values = arguments == null ? List.of() : Arrays.asList(arguments);
        MBeanOperationInfo info = Arrays.stream(getMBeanInfo().getOperations())
                .filter(each -> each.getName().equals(operation) && each.getSignature().length == values.size())
                .findFirst()
                .orElse(null);
        if (info == null) {
            return super.invoke(operation, arguments, types); // which refuses it
        }
        checkComplete(info, values);
        Object result;
        try {
            result = super.invoke(operation, arguments, types);
        } catch (RuntimeException e) {
            log(info, values, " failed", " failed: " + e.getMessage());
            throw withAdvice(e, info, values);
        }
        if (info.getImpact() != MBeanOperationInfo.INFO) {
            log(info, values, "", " returned: " + result);
        }
        return result;
    }

    /** Rejects null and blank arguments, naming the parameter. Consoles pass them for fields left empty. */
    private static void checkComplete(MBeanOperationInfo operation, List<@Nullable Object> values) {
        for (int i = 0; i < values.size(); i++) {
            Object value = values.get(i);
            if (value == null || (value instanceof String text && text.isBlank())) {
                MBeanParameterInfo missing = operation.getSignature()[i];
                throw new IllegalArgumentException(missing.getName() + " is missing: it is " + phrase(missing));
            }
        }
    }

    /** Says what to enter in the fields that the console has filled in. An int is a limit or a rate, for which its 0 is valid. */
    private static RuntimeException withAdvice(
            RuntimeException failure, MBeanOperationInfo operation, List<@Nullable Object> values) {
        var advice = new StringBuilder();
        for (int i = 0; i < values.size(); i++) {
            if (PREFILLED_TEXT.equals(values.get(i)) || Long.valueOf(0).equals(values.get(i))) {
                MBeanParameterInfo parameter = operation.getSignature()[i];
                // Consoles do not wrap long lines.
                advice.append(".\nFor ")
                        .append(parameter.getName())
                        .append(", enter ")
                        .append(phrase(parameter));
            }
        }
        if (advice.isEmpty()) {
            return failure;
        } else if (failure instanceof IllegalArgumentException) {
            return new IllegalArgumentException(failure.getMessage() + advice);
        }
        return failure instanceof IllegalStateException
                ? new IllegalStateException(failure.getMessage() + advice)
                : failure;
    }

    private static String phrase(MBeanParameterInfo parameter) {
        String description = parameter.getDescription();
        return description.substring(0, 1).toLowerCase(Locale.ROOT) + description.substring(1);
    }

    /** Audits a change, unless the server's JMX port does, which knows its client. A deletion is also a warning. */
    private void log(MBeanOperationInfo operation, List<@Nullable Object> values, String outcome, String details) {
        Impact.Kind impact = impact(operation);
        String call = Audit.jmxCall(operation.getName(), objectName, values);
        if (impact != Impact.Kind.READS && !CurrentCaller.isSet()) {
            Audit.log("a client", "the JVM's own connector", call + outcome);
        }
        if (impact == Impact.Kind.DELETES) {
            LOG.warn("{}", Audit.escaped(call + details));
        }
    }

    @Override
    protected String getDescription(MBeanInfo info) {
        return text(getMBeanInterface());
    }

    @Override
    protected String getDescription(MBeanAttributeInfo info) {
        return text(method((info.isIs() ? "is" : "get") + info.getName(), 0));
    }

    @Override
    protected String getDescription(MBeanOperationInfo info) {
        return text(method(info.getName(), info.getSignature().length));
    }

    @Override
    protected String getDescription(MBeanOperationInfo operation, MBeanParameterInfo info, int sequence) {
        return text(parameter(operation, sequence));
    }

    @Override
    protected String getParameterName(MBeanOperationInfo operation, MBeanParameterInfo info, int sequence) {
        return parameter(operation, sequence).getName();
    }

    @Override
    protected int getImpact(MBeanOperationInfo info) {
        return impact(info) == Impact.Kind.READS ? MBeanOperationInfo.INFO : MBeanOperationInfo.ACTION;
    }

    private Impact.Kind impact(MBeanOperationInfo operation) {
        Impact impact =
                method(operation.getName(), operation.getSignature().length).getAnnotation(Impact.class);
        return impact == null ? Impact.Kind.CHANGES : impact.value();
    }

    private Parameter parameter(MBeanOperationInfo operation, int sequence) {
        return method(operation.getName(), operation.getSignature().length).getParameters()[sequence];
    }

    private Method method(String name, int parameters) {
        return Arrays.stream(getMBeanInterface().getMethods())
                .filter(method -> method.getName().equals(name) && method.getParameterCount() == parameters)
                .findFirst()
                .orElseThrow();
    }

    private static String text(AnnotatedElement element) {
        Description description = element.getAnnotation(Description.class);
        return description == null ? "" : description.value();
    }
}
