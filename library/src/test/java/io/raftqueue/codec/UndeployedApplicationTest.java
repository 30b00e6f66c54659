package io.raftqueue.codec;

import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.io.InputStream;
import java.lang.ref.Reference;
import java.lang.ref.WeakReference;
import java.lang.reflect.Field;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The library and Jackson are on a container's shared class path, and outlive its applications. */
class UndeployedApplicationTest {
    private static final class Application extends ClassLoader {
        Class<?> definePayload() throws IOException {
            try (InputStream file = DeployedOrder.class.getResourceAsStream("DeployedOrder.class")) {
                byte[] bytes = file.readAllBytes();
                return defineClass(null, bytes, 0, bytes.length);
            }
        }
    }

    @Test
    void theDefaultMapperHoldsItsClassesOnlySoftly() throws Exception {
        Reference<ClassLoader> application = deployAndUndeploy();

        await().until(() -> {
            System.gc();
            return application.refersTo(null);
        });
    }

    private static Reference<ClassLoader> deployAndUndeploy() throws Exception {
        var application = new Application();
        ClassLoader shared = Thread.currentThread().getContextClassLoader();
        Thread.currentThread().setContextClassLoader(application);
        try {
            encode(application.definePayload());
        } finally {
            Thread.currentThread().setContextClassLoader(shared);
        }
        // A full heap would clear this reference, but would also disturb the other tests in this JVM.
        Field defaults = JsonCodec.class.getDeclaredField("DEFAULTS");
        defaults.setAccessible(true);
        ((Reference<?>) ((Map<?, ?>) defaults.get(null)).get(application)).clear();
        return new WeakReference<>(application);
    }

    private static <T> void encode(Class<T> type) throws Exception {
        JsonCodec.of(type).encode(type.getConstructor(int.class).newInstance(990));
    }
}
