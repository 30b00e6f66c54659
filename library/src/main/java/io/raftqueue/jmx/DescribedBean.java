package io.raftqueue.jmx;

import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Method;
import java.lang.reflect.Parameter;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import javax.management.MBeanAttributeInfo;
import javax.management.MBeanException;
import javax.management.MBeanInfo;
import javax.management.MBeanOperationInfo;
import javax.management.MBeanParameterInfo;
import javax.management.NotificationBroadcasterSupport;
import javax.management.ReflectionException;
import javax.management.StandardEmitterMBean;
import org.jspecify.annotations.Nullable;

/** An MXBean that takes its descriptions from the {@link Description} annotations of its interface. */
final class DescribedBean extends StandardEmitterMBean {
    /** By interface. Each takes over 10 KB and a millisecond to build, so all beans of a kind share one. */
    private static final Map<Class<?>, MBeanInfo> INFOS = new ConcurrentHashMap<>();

    <B> DescribedBean(B bean, Class<B> type, NotificationBroadcasterSupport notifications) {
        super(bean, type, true, notifications);
    }

    @Override
    public MBeanInfo getMBeanInfo() {
        return INFOS.computeIfAbsent(getMBeanInterface(), type -> sorted(super.getMBeanInfo()));
    }

    /** Sorts attributes and operations by name, because reflection order is arbitrary and consoles do not sort. */
    private static MBeanInfo sorted(MBeanInfo info) {
        MBeanAttributeInfo[] attributes = info.getAttributes();
        MBeanOperationInfo[] operations = info.getOperations();
        Arrays.sort(attributes, Comparator.comparing(MBeanAttributeInfo::getName));
        Arrays.sort(operations, Comparator.comparing(MBeanOperationInfo::getName));
        return new MBeanInfo(
                info.getClassName(),
                info.getDescription(),
                attributes,
                info.getConstructors(),
                operations,
                info.getNotifications(),
                info.getDescriptor());
    }

    /** Rejects null and blank arguments, naming the parameter. Consoles pass them for fields left empty. */
    @Override
    public @Nullable Object invoke(String operation, @Nullable Object[] arguments, String[] types)
            throws MBeanException, ReflectionException {
        for (int i = 0; arguments != null && i < arguments.length; i++) {
            if (arguments[i] == null || (arguments[i] instanceof String text && text.isBlank())) {
                Parameter missing = method(operation, arguments.length).getParameters()[i];
                String description = text(missing);
                throw new IllegalArgumentException(missing.getName() + " is missing: it is "
                        + description.substring(0, 1).toLowerCase(Locale.ROOT) + description.substring(1));
            }
        }
        return super.invoke(operation, arguments, types);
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
        return info.getName().startsWith("browse")
                        || Set.of("find", "consumers", "redrives").contains(info.getName())
                ? MBeanOperationInfo.INFO
                : MBeanOperationInfo.ACTION;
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
