package io.raftqueue.internal.http.server;

import io.raftqueue.ErrorCause;
import io.raftqueue.ErrorCode;
import io.raftqueue.internal.base.text.ReleasedPhrase;
import io.raftqueue.internal.http.Problem;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The routing table, by path and method. In a path pattern, {@code {}} matches any one segment. */
public final class Routes {
    private static final String ANY = "{}";

    private record Resource(List<String> pattern, Map<String, Route> methods) {
        Set<String> listedMethods() {
            var listed = new TreeSet<>(methods.keySet());
            listed.removeIf(
                    method -> Objects.requireNonNull(methods.get(method)).has(Route.Trait.UNLISTED));
            return listed;
        }

        Set<Route.Trait> traits() {
            Set<Route.Trait> all = EnumSet.noneOf(Route.Trait.class);
            methods.values().forEach(route -> all.addAll(route.traits()));
            return all;
        }
    }

    /** The body limit for unauthenticated clients. */
    public static final int UNAUTHENTICATED_BODY_BYTES = 1 << 10;

    private final int bodyLimit;
    private final List<RouteMatcher> matchers = new ArrayList<>();
    private final Map<List<String>, Resource> literal = new HashMap<>();
    private final List<Resource> withWildcard = new ArrayList<>();
    private List<String> homePage = List.of();

    public Routes(int bodyLimit) {
        this.bodyLimit = bodyLimit;
    }

    /** Returns the default body limit. */
    public int bodyLimit() {
        return bodyLimit;
    }

    public void add(String method, String path, Route route) {
        List<String> pattern = segments(path);
        Resource resource = literal.get(pattern);
        if (resource == null) {
            resource = new Resource(pattern, new LinkedHashMap<>());
            literal.put(pattern, resource);
            if (pattern.contains(ANY)) {
                withWildcard.add(resource);
            }
        }
        if (resource.methods().putIfAbsent(method, route) != null) {
            throw new IllegalStateException(method + " " + path + " is registered twice");
        }
    }

    /**
     * Adds a matcher. It sees only requests that have no route in the table, so it cannot slow those that do, and those
     * for {@code /} that have a query.
     */
    public void add(RouteMatcher matcher) {
        matchers.add(matcher);
    }

    /** Returns the route that a matcher makes for a request, or null if none does. */
    @Nullable
    Route match(String method, List<String> path, String rawQuery, Function<String, @Nullable String> header) {
        for (RouteMatcher matcher : matchers) {
            Route route = matcher.match(method, path, rawQuery, header);
            if (route != null) {
                return route;
            }
        }
        return null;
    }

    /** Serves this path to browsers that ask for {@code /}. */
    public void homePage(String path) {
        homePage = segments(path);
    }

    List<String> homePage() {
        return homePage;
    }

    private static List<String> segments(String path) {
        return path.equals("/") ? List.of() : List.of(path.substring(1).split("/"));
    }

    /** Returns the listed methods of each path. Visible for testing. */
    public Map<String, Set<String>> served() {
        var served = new HashMap<String, Set<String>>();
        literal.forEach((pattern, resource) -> served.put("/" + String.join("/", pattern), resource.listedMethods()));
        return served;
    }

    /** Returns the route of a request, or null if there is none. */
    @Nullable
    Route find(String method, List<String> path) {
        Resource resource = findResource(path);
        return resource == null ? null : resource.methods().get(method);
    }

    /**
     * Returns the traits for a request that has no route: those of the other methods of its path. A missing file is as
     * public as the static content above it.
     */
    Set<Route.Trait> traitsWithoutRoute(List<String> path) {
        Resource resource = findResource(path);
        if (resource != null) {
            return resource.traits();
        }
        Resource top = path.isEmpty() ? null : findResource(path.subList(0, 1));
        return top != null && top.traits().contains(Route.Trait.CROSS_SITE) ? Set.of(Route.Trait.CROSS_SITE) : Set.of();
    }

    /** Returns the 404 or 405 for a request that has no route. */
    public Problem.Rejection noRoute(List<String> path) {
        Resource resource = findResource(path);
        if (resource == null) {
            return Problem.NOT_FOUND.reject(
                    ErrorCause.of(ErrorCode.NO_SUCH_ROUTE),
                    ReleasedPhrase.NO_SUCH_ROUTE + " at this path; GET / lists the endpoints");
        }
        String allowed = String.join(", ", resource.listedMethods());
        return Problem.METHOD.reject("this path takes " + allowed, "Allow", allowed);
    }

    private @Nullable Resource findResource(List<String> path) {
        Resource exact = literal.get(path);
        if (exact != null && !exact.pattern().contains(ANY)) {
            return exact;
        }
        for (Resource resource : withWildcard) {
            if (matches(resource.pattern(), path)) {
                return resource;
            }
        }
        return null;
    }

    private static boolean matches(List<String> pattern, List<String> path) {
        if (pattern.size() != path.size()) {
            return false;
        }
        for (int i = 0; i < path.size(); i++) {
            boolean any = pattern.get(i).equals(ANY) && !path.get(i).isEmpty();
            if (!any && !pattern.get(i).equals(path.get(i))) {
                return false;
            }
        }
        return true;
    }
}
