package io.raftqueue.spring.internal.listener;

import io.raftqueue.spring.QueueListener;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Method;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.asm.AnnotationVisitor;
import org.springframework.asm.ClassReader;
import org.springframework.asm.ClassVisitor;
import org.springframework.asm.MethodVisitor;
import org.springframework.asm.SpringAsmInfo;
import org.springframework.asm.Type;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.util.ClassUtils;

/**
 * Tells an attribute of {@link QueueListener} that was written with its default value from one that was omitted. Reflection
 * cannot, so this reads the class file. A listener with {@code pipelined = false} must not follow the application's default.
 */
final class WrittenAttributes extends ClassVisitor {
    /** Null if the annotation is on the class. */
    private final @Nullable Method method;

    private final String annotation;
    private final Set<String> names = new HashSet<>();

    private WrittenAttributes(@Nullable Method method, Class<?> annotation) {
        super(SpringAsmInfo.ASM_VERSION);
        this.method = method;
        this.annotation = Type.getDescriptor(annotation);
    }

    /** Whether the listener's annotation, or a composed annotation that leads to it, has a value for this attribute. */
    static boolean has(Method listener, String attribute) {
        MergedAnnotation<?> each = MergedAnnotations.from(listener, MergedAnnotations.SearchStrategy.TYPE_HIERARCHY)
                .get(QueueListener.class);
        for (MergedAnnotation<?> composed = each.getMetaSource(); composed != null; composed = each.getMetaSource()) {
            if (new WrittenAttributes(null, each.getType())
                    .read(composed.getType())
                    .contains(attribute)) {
                return true;
            }
            each = composed;
        }
        Method declared = each.getSource() instanceof Method source ? source : listener;
        return new WrittenAttributes(declared, each.getType())
                .read(declared.getDeclaringClass())
                .contains(attribute);
    }

    private Set<String> read(Class<?> type) {
        try (InputStream in = type.getResourceAsStream(ClassUtils.getClassFileName(type))) {
            new ClassReader(in).accept(this, ClassReader.SKIP_CODE);
            return names;
        } catch (IOException e) {
            throw new IllegalStateException(
                    "raftqueue.listener.pipelined needs the class file of " + type.getName()
                            + "; remove the property, and set pipelined on each listener",
                    e);
        }
    }

    @Override
    public @Nullable AnnotationVisitor visitAnnotation(String descriptor, boolean visible) {
        return method == null ? collect(descriptor) : null;
    }

    @Override
    public @Nullable MethodVisitor visitMethod(
            int access, String name, String descriptor, @Nullable String signature, String @Nullable [] exceptions) {
        if (method == null || !name.equals(method.getName()) || !descriptor.equals(Type.getMethodDescriptor(method))) {
            return null;
        }
        return new MethodVisitor(api) {
            @Override
            public @Nullable AnnotationVisitor visitAnnotation(String type, boolean visible) {
                return collect(type);
            }
        };
    }

    private @Nullable AnnotationVisitor collect(String descriptor) {
        if (!descriptor.equals(annotation)) {
            return null;
        }
        return new AnnotationVisitor(api) {
            @Override
            public void visit(String name, Object value) {
                names.add(name);
            }
        };
    }
}
