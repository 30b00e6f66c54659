package io.raftqueue.spring.internal;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.raftqueue.internal.base.lifecycle.ApplicationLoader;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import org.hibernate.boot.registry.StandardServiceRegistryBuilder;
import org.hibernate.service.spi.ServiceContributor;
import org.hibernate.type.format.FormatMapper;
import org.hibernate.type.format.jackson.JacksonIntegration;
import org.hibernate.type.format.jakartajson.JakartaJsonIntegration;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.core.NativeDetector;
import org.springframework.core.io.ClassPathResource;
import org.springframework.util.ReflectionUtils;

/**
 * Keeps the library's Jackson 2 from taking over an application's JSON columns, as Hibernate would let it. Hibernate
 * loads this class itself, so it also applies to test slices and to entity manager factories that Spring Boot does not
 * configure.
 */
public final class HibernateJsonDefault implements ServiceContributor {
    private static final Logger LOG = LoggerFactory.getLogger(HibernateJsonDefault.class);
    private static final String SETTING = "hibernate.type.json_format_mapper";
    private static final String JSON_B_PROVIDER = "META-INF/services/jakarta.json.bind.spi.JsonbProvider";

    /** For the service loader. */
    public HibernateJsonDefault() {}

    @Override
    public void contribute(StandardServiceRegistryBuilder registry) {
        if (registry.getSettings().containsKey(SETTING) || NativeDetector.inNativeImage()) {
            return;
        }
        ClassLoader application = ApplicationLoader.current();
        boolean hasJsonB = new ClassPathResource(JSON_B_PROVIDER, application).exists();
        // The library brings no module of Jackson 2, so with one, Jackson 2 is the application's or Spring Boot's.
        boolean keepsJackson2 = !ObjectMapper.findModules(application).isEmpty();
        FormatMapper jackson3 = defaultMapper("getJsonJackson3FormatMapperOrNull");
        if (hasJsonB && (keepsJackson2 || jackson3 != null)) {
            // Nothing tells whether this Jackson came with the starter, or which of the two has written the rows.
            LOG.warn(
                    "JSON columns use Jackson, which the RaftQueue starter brings, although JSON-B is available: set"
                            + " spring.jpa.properties.{}=jsonb if they were written for JSON-B, or name another mapper",
                    SETTING);
        }
        if (keepsJackson2) {
            return;
        }
        FormatMapper preferred =
                jackson3 == null && hasJsonB ? JakartaJsonIntegration.getJakartaJsonBFormatMapperOrNull() : jackson3;
        FormatMapper jackson2 = defaultMapper("getJsonJacksonFormatMapperOrNull");
        if (preferred != null && jackson2 != null) {
            LOG.info(
                    "JSON columns use {} rather than the Jackson 2 that RaftQueue brings; set {} to choose",
                    preferred.getClass().getSimpleName(),
                    SETTING);
            // A proxy, because the interface has more methods in each version of Hibernate.
            registry.applySetting(
                    SETTING,
                    Proxy.newProxyInstance(
                            FormatMapper.class.getClassLoader(),
                            new Class<?>[] {FormatMapper.class},
                            new JsonColumnMapper(preferred, jackson2, jackson3 != null)));
        }
    }

    /** Returns null also if this version of Hibernate lacks the method. */
    private static @Nullable FormatMapper defaultMapper(String name) {
        Method method = ReflectionUtils.findMethod(JacksonIntegration.class, name);
        return method == null ? null : (FormatMapper) ReflectionUtils.invokeMethod(method, null);
    }
}
