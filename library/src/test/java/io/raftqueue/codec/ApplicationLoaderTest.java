package io.raftqueue.codec;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.Module;
import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.fasterxml.jackson.databind.module.SimpleModule;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.simulation.ClassPaths;
import java.io.IOException;
import java.io.InputStream;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The threads of the common pool have the system class loader, which sees nothing of a WAR or an executable jar. */
class ApplicationLoaderTest {
    public static final class Capitals extends SimpleModule {
        public Capitals() {
            setNamingStrategy(PropertyNamingStrategies.UPPER_CAMEL_CASE);
        }
    }

    public static final class AnyResult extends TypeReference<Object> {}

    /** Has a payload class and a module of its own, and shares the library with its container. */
    private static final class War extends URLClassLoader {
        final Class<?> order;

        War(Path directory) throws IOException {
            super(new URL[] {directory.toUri().toURL()}, ApplicationLoaderTest.class.getClassLoader());
            Path services = Files.createDirectories(directory.resolve("META-INF/services"));
            Files.writeString(services.resolve(Module.class.getName()), Capitals.class.getName());
            order = deploy(DeployedOrder.class);
        }

        Class<?> deploy(Class<?> type) throws IOException {
            try (InputStream file = getResourceAsStream(type.getName().replace('.', '/') + ".class")) {
                byte[] bytes = file.readAllBytes();
                return defineClass(null, bytes, 0, bytes.length);
            }
        }
    }

    private static <T> T withSystemLoader(Callable<T> call) throws Exception {
        var task = new FutureTask<>(call);
        var thread = new Thread(task);
        thread.setContextClassLoader(ClassLoader.getSystemClassLoader());
        thread.start();
        return task.get();
    }

    private static <T> String json(PayloadCodec<? super T> codec, Class<T> order) throws Exception {
        return new String(
                codec.encode(order.getConstructor(int.class).newInstance(990)).bytes(), UTF_8);
    }

    private static <T> String payloadJson(Class<T> order) throws Exception {
        return json(JsonCodec.of(order), order);
    }

    @Test
    void aPayloadGetsTheModulesOfItsApplication(@TempDir Path directory) throws Exception {
        try (var war = new War(directory)) {
            assertThat(withSystemLoader(() -> payloadJson(war.order))).isEqualTo("{\"Cents\":990}");
        }
    }

    @Test
    void aResultGetsTheModulesOfItsPayload(@TempDir Path directory) throws Exception {
        try (var war = new War(directory)) {
            Callable<String> result =
                    () -> json(JsonCodec.of(war.order).forResults(new TypeReference<Object>() {}), war.order);
            assertThat(withSystemLoader(result)).isEqualTo("{\"Cents\":990}");
        }
    }

    @Test
    @SuppressWarnings("unchecked") // it is a copy of AnyResult
    void aResultGetsTheModulesOfItsTypeReference(@TempDir Path directory) throws Exception {
        try (var war = new War(directory)) {
            var type = (TypeReference<Object>)
                    war.deploy(AnyResult.class).getConstructor().newInstance();
            Callable<String> result = () -> json(JsonCodec.of(String.class).forResults(type), war.order);
            assertThat(withSystemLoader(result)).isEqualTo("{\"Cents\":990}");
        }
    }

    /** The modules of another copy of Jackson cannot be registered. */
    @Test
    void aPluginWithItsOwnJacksonGetsTheModulesOfTheThread() throws Exception {
        try (var plugin = ClassPaths.without("")) {
            Class<?> order = plugin.loadClass(DeployedOrder.class.getName());
            assertThat(withSystemLoader(() -> payloadJson(order))).isEqualTo("{\"cents\":990}");
        }
    }

    /** Runs in a class loader that has the library and Jackson too. */
    public static final class ExecutableJar implements Callable<ClassLoader> {
        @Override
        public ClassLoader call() throws Exception {
            try (RaftNode node = RaftNode.temporary()) {
                RaftQueue<Instant> times = node.queue("times", Instant.class);
                times.send(Instant.EPOCH);
                assertThat(times.poll()).isEqualTo(Instant.EPOCH);
                times.send(Instant.EPOCH);
                var ofHandler = new CompletableFuture<ClassLoader>();
                times.subscribe(
                        1, time -> ofHandler.complete(Thread.currentThread().getContextClassLoader()));
                return ofHandler.get();
            }
        }
    }

    @Test
    @Tag("slow")
    void theModulesAndHandlersOfANodeHaveTheLoaderOfTheLibrary() throws Exception {
        try (var jar = ClassPaths.without("logback-.*\\.jar")) {
            var application = (Callable<?>) jar.loadClass(ExecutableJar.class.getName())
                    .getConstructor()
                    .newInstance();
            Object ofHandler = withSystemLoader(application);
            assertThat(ofHandler).isSameAs(jar);
        }
    }
}
