package io.raftqueue.released;

import java.io.IOException;
import java.lang.reflect.Constructor;
import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.net.URISyntaxException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.jar.JarFile;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Describes the public API, one line for each type, constructor, method and field with its erased types, for each
 * method that an implementation of an interface must provide, and for the components of each record.
 *
 * <p>{@link #main} records a release: {@code java -cp TEST-CLASSES io.raftqueue.released.PublicApi JAR DEPENDENCY... >
 * library/src/test/resources/released/COMMIT-api.txt}
 */
public final class PublicApi {
    private static final Pattern DOCUMENTED =
            Pattern.compile("io/raftqueue/((codec|http|jmx|spring|testing)/)?[A-Z][^/]*\\.class");

    private static final Set<String> OBJECT_METHODS = Set.of("equals", "hashCode", "toString");

    private static final String ABSTRACT_METHOD = " is implemented with ";

    private static final String COMPONENTS = " has the components ";

    private PublicApi() {}

    public static void main(String[] args) throws Exception {
        URL[] urls = new URL[args.length];
        for (int i = 0; i < args.length; i++) {
            urls[i] = Path.of(args[i]).toUri().toURL();
        }
        try (URLClassLoader loader = new URLClassLoader(urls, ClassLoader.getPlatformClassLoader())) {
            of(loader, namesIn(Path.of(args[0]))).forEach(System.out::println);
        }
    }

    /** Returns the API of the module that contains the class. */
    public static SortedSet<String> ofModule(Class<?> member)
            throws IOException, URISyntaxException, ClassNotFoundException {
        URL classes = member.getProtectionDomain().getCodeSource().getLocation();
        return of(member.getClassLoader(), namesIn(Path.of(classes.toURI())));
    }

    /** Returns the released types and members that no longer exist. */
    public static SortedSet<String> missing(List<String> released, Set<String> current) {
        return released.stream()
                .filter(line -> !line.contains(ABSTRACT_METHOD) && !line.contains(COMPONENTS))
                .filter(line -> !current.contains(line))
                .collect(Collectors.toCollection(TreeSet::new));
    }

    /** Returns the methods that an implementation of a released interface lacks. Applications implement no MXBean. */
    public static List<String> newAbstractMethods(List<String> released, Set<String> current) {
        return current.stream()
                .filter(line -> line.contains(ABSTRACT_METHOD) && !line.contains("MXBean"))
                .filter(line ->
                        released.contains(line.substring(0, line.indexOf(ABSTRACT_METHOD)) + " is an interface"))
                .filter(line -> !released.contains(line))
                .toList();
    }

    /** Returns the released records that a record pattern written for the release no longer matches. */
    public static List<String> changedRecords(List<String> released, Set<String> current) {
        return released.stream()
                .filter(line -> line.contains(COMPONENTS) && !current.contains(line))
                .toList();
    }

    /** Returns the names of the classes in the public packages of a jar or class directory. */
    private static List<String> namesIn(Path classes) throws IOException {
        if (Files.isDirectory(classes)) {
            try (Stream<Path> files = Files.walk(classes)) {
                return names(files.map(file -> classes.relativize(file).toString()));
            }
        }
        try (JarFile jar = new JarFile(classes.toFile())) {
            return names(jar.stream().map(entry -> entry.getName()));
        }
    }

    private static List<String> names(Stream<String> files) {
        return files.map(file -> file.replace('\\', '/'))
                .filter(file -> DOCUMENTED.matcher(file).matches())
                .map(file ->
                        file.substring(0, file.length() - ".class".length()).replace('/', '.'))
                .sorted()
                .toList();
    }

    private static SortedSet<String> of(ClassLoader loader, List<String> names) throws ClassNotFoundException {
        SortedSet<String> lines = new TreeSet<>();
        for (String name : names) {
            Class<?> type;
            try {
                type = Class.forName(name, false, loader);
            } catch (NoClassDefFoundError needsAnOptionalLibrary) {
                continue; // such as Jackson 3. If the class was released, missing() reports it.
            }
            if (isReachable(type)) {
                describe(type, lines);
            }
        }
        return lines;
    }

    private static boolean isReachable(Class<?> type) {
        return Modifier.isPublic(type.getModifiers())
                && (type.getDeclaringClass() == null || isReachable(type.getDeclaringClass()));
    }

    private static void describe(Class<?> type, SortedSet<String> lines) {
        String typeName = type.getName();
        lines.add(typeName + " is " + (type.isInterface() ? "an interface" : "a class"));
        for (Class<?> supertype = type.getSuperclass(); supertype != null; supertype = supertype.getSuperclass()) {
            if (supertype != Object.class) {
                lines.add(typeName + " extends " + supertype.getName());
            }
        }
        for (Class<?> supertype : type.getInterfaces()) {
            lines.add(typeName + " extends " + supertype.getName());
        }
        if (type.isRecord()) {
            lines.add(typeName
                    + COMPONENTS
                    + Arrays.stream(type.getRecordComponents())
                            .map(component -> component.getGenericType().getTypeName() + " " + component.getName())
                            .collect(Collectors.joining(", ", "(", ")")));
        }
        for (Constructor<?> constructor : type.getConstructors()) {
            lines.add(
                    typeName + " new(" + types(constructor.getParameterTypes()) + ")" + checkedExceptions(constructor));
        }
        for (Field field : type.getFields()) {
            if (field.getDeclaringClass().getName().startsWith("io.raftqueue")) {
                lines.add(typeName + " " + (Modifier.isStatic(field.getModifiers()) ? "static " : "")
                        + field.getType().getName() + " " + field.getName());
            }
        }
        for (Method method : type.getMethods()) {
            boolean declaredHere = method.getDeclaringClass().getName().startsWith("io.raftqueue");
            if (declaredHere && !method.isSynthetic() && !OBJECT_METHODS.contains(method.getName())) {
                lines.add(typeName + " " + (Modifier.isStatic(method.getModifiers()) ? "static " : "")
                        + signature(method));
            }
            if (method.getDefaultValue() != null) {
                lines.add(
                        typeName + " " + method.getName() + " defaults to \"" + text(method.getDefaultValue()) + "\"");
            } else if (type.isInterface() && Modifier.isAbstract(method.getModifiers())) {
                lines.add(typeName + ABSTRACT_METHOD + signature(method));
            }
        }
    }

    private static String signature(Method method) {
        return method.getReturnType().getName() + " " + method.getName() + "(" + types(method.getParameterTypes()) + ")"
                + checkedExceptions(method);
    }

    /** Part of the signature: adding one breaks callers, and removing one breaks their catch blocks. */
    private static String checkedExceptions(Executable member) {
        String checked = Arrays.stream(member.getExceptionTypes())
                .filter(type -> !RuntimeException.class.isAssignableFrom(type) && !Error.class.isAssignableFrom(type))
                .map(Class::getName)
                .sorted()
                .collect(Collectors.joining(", "));
        return checked.isEmpty() ? "" : " throws " + checked;
    }

    private static String types(Class<?>[] types) {
        return Arrays.stream(types).map(Class::getName).collect(Collectors.joining(", "));
    }

    private static String text(Object value) {
        return value instanceof Object[] array ? List.of(array).toString() : value.toString();
    }
}
