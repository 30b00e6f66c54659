package io.raftqueue.released;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.params.provider.AnnotationBasedArgumentsProvider;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.ArgumentsSource;
import org.junit.jupiter.params.support.ParameterDeclarations;

/** Runs a parameterized test with the commit of a release, and with that of each later release. */
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
@ArgumentsSource(ReleasesSince.Provider.class)
public @interface ReleasesSince {
    String value();

    /** Whether the test runs the release's jar. {@code -Dreleases.live=COMMIT,COMMIT} limits such a test to these releases. */
    boolean live() default false;

    final class Provider extends AnnotationBasedArgumentsProvider<ReleasesSince> {
        @Override
        protected Stream<Arguments> provideArguments(
                ParameterDeclarations parameters, ExtensionContext context, ReleasesSince since) {
            String live = System.getProperty("releases.live");
            List<String> selected = since.live() && live != null ? List.of(live.split(",")) : Releases.all();
            return Releases.since(since.value()).stream()
                    .filter(selected::contains)
                    .map(Arguments::of);
        }
    }
}
