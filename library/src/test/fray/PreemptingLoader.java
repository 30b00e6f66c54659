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
 */
final class PreemptingLoader extends URLClassLoader {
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
            byte[] code = withPreemptions(new ClassReader(in));
            return defineClass(name, code, 0, code.length);
        } catch (IOException e) {
            throw new ClassNotFoundException(name, e);
        }
    }

    private static byte[] withPreemptions(ClassReader original) {
        boolean immutable = original.getSuperName().equals("java/lang/Record");
        var writer = new ClassWriter(original, 0);
        original.accept(
                new ClassVisitor(Opcodes.ASM9, writer) {
                    @Override
                    public MethodVisitor visitMethod(
                            int access, String name, String descriptor, String signature, String[] exceptions) {
                        MethodVisitor method = super.visitMethod(access, name, descriptor, signature, exceptions);
                        int firstSite = (original.getClassName() + name + descriptor).hashCode();
                        return immutable || name.startsWith("<") ? method : new Preempting(method, firstSite);
                    }
                },
                0);
        return writer.toByteArray();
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
                visitMethodInsn(Opcodes.INVOKESTATIC, "io/raftqueue/fray/SeededScheduler", "beforeField", "(I)V", false);
            }
            super.visitFieldInsn(opcode, owner, name, descriptor);
        }

        @Override
        public void visitMaxs(int maxStack, int maxLocals) {
            super.visitMaxs(maxStack + 1, maxLocals);
        }
    }
}
