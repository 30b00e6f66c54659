package io.raftqueue.fray;

import java.io.IOException;
import java.io.InputStream;
import java.net.URL;
import java.net.URLClassLoader;
import org.objectweb.asm.ClassReader;
import org.objectweb.asm.ClassVisitor;
import org.objectweb.asm.ClassWriter;
import org.objectweb.asm.MethodVisitor;
import org.objectweb.asm.Opcodes;

/**
 * Loads the library so that a thread can be preempted before any access to a field. Fray alone switches only at locks,
 * atomics and volatile fields, and would overlook a missing lock. Its own option for this also splits the steps of the
 * tests, whose records would then need locks that hide races.
 *
 * <p>It also replaces identity hash codes, or the order of a hash set would differ in a replay.
 */
final class PreemptingLoader extends URLClassLoader {
    private static final String SCHEDULER = "io/raftqueue/fray/SeededScheduler";

    PreemptingLoader(URL[] classPath) {
        super(classPath, PreemptingLoader.class.getClassLoader());
    }

    @Override
    protected Class<?> findClass(String name) throws ClassNotFoundException {
        URL file = name.startsWith("io.raftqueue.") ? findResource(name.replace('.', '/') + ".class") : null;
        if (file == null || file.getPath().contains("/test-classes/")) {
            return super.findClass(name);
        }
        try (InputStream in = file.openStream()) {
            byte[] code = rewrite(new ClassReader(in));
            return defineClass(name, code, 0, code.length);
        } catch (IOException e) {
            throw new ClassNotFoundException(name, e);
        }
    }

    private static byte[] rewrite(ClassReader original) throws ClassNotFoundException {
        var writer = new ClassWriter(original, 0);
        original.accept(new Rewriting(writer, original), 0);
        return writer.toByteArray();
    }

    private static boolean hashesByIdentity(String superName) throws ClassNotFoundException {
        try {
            return superName.startsWith("java/")
                    && Class.forName(superName.replace('/', '.')).getMethod("hashCode").getDeclaringClass()
                            == Object.class;
        } catch (NoSuchMethodException e) {
            return false;
        }
    }

    private static final class Rewriting extends ClassVisitor {
        private final String owner;
        private final boolean immutable;
        private boolean needsHashCode;

        Rewriting(ClassVisitor next, ClassReader original) throws ClassNotFoundException {
            super(Opcodes.ASM9, next);
            owner = original.getClassName();
            immutable = original.getSuperName().equals("java/lang/Record");
            needsHashCode =
                    (original.getAccess() & Opcodes.ACC_INTERFACE) == 0 && hashesByIdentity(original.getSuperName());
        }

        @Override
        public MethodVisitor visitMethod(
                int access, String name, String descriptor, String signature, String[] exceptions) {
            needsHashCode &= !(name + descriptor).equals("hashCode()I");
            MethodVisitor method = super.visitMethod(access, name, descriptor, signature, exceptions);
            return immutable || name.startsWith("<")
                    ? method
                    : new Preempting(method, (owner + name + descriptor).hashCode());
        }

        @Override
        public void visitEnd() {
            if (needsHashCode) {
                addHashCode();
            }
            super.visitEnd();
        }

        /** Adds {@code return $hash = SeededScheduler.hash($hash)}. */
        private void addHashCode() {
            super.visitField(Opcodes.ACC_PRIVATE | Opcodes.ACC_TRANSIENT, "$hash", "I", null, null);
            MethodVisitor code = super.visitMethod(Opcodes.ACC_PUBLIC, "hashCode", "()I", null, null);
            code.visitCode();
            code.visitVarInsn(Opcodes.ALOAD, 0);
            code.visitInsn(Opcodes.DUP);
            code.visitFieldInsn(Opcodes.GETFIELD, owner, "$hash", "I");
            code.visitMethodInsn(Opcodes.INVOKESTATIC, SCHEDULER, "hash", "(I)I", false);
            code.visitInsn(Opcodes.DUP_X1);
            code.visitFieldInsn(Opcodes.PUTFIELD, owner, "$hash", "I");
            code.visitInsn(Opcodes.IRETURN);
            code.visitMaxs(3, 1);
            code.visitEnd();
        }
    }

    private static final class Preempting extends MethodVisitor {
        private int site;

        Preempting(MethodVisitor next, int firstSite) {
            super(Opcodes.ASM9, next);
            site = firstSite;
        }

        @Override
        public void visitFieldInsn(int opcode, String owner, String name, String descriptor) {
            if (opcode != Opcodes.GETSTATIC) { // nearly all are constants
                visitLdcInsn(site++);
                visitMethodInsn(Opcodes.INVOKESTATIC, SCHEDULER, "beforeField", "(I)V", false);
            }
            super.visitFieldInsn(opcode, owner, name, descriptor);
        }

        @Override
        public void visitMaxs(int maxStack, int maxLocals) {
            super.visitMaxs(maxStack + 1, maxLocals);
        }
    }
}
