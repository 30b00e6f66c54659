package io.raftqueue.http;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** The handlers by path and method. In a path, the segment {@code {}} stands for any one segment. */
final class Routes {
    private static final String ANY = "{}";

    /**
     * One method of one path.
     *
     * @param bodyLimit in bytes
     */
    record Route(Call.Handler handler, int bodyLimit, Need need) {}

    private record Place(List<String> pattern, Map<String, Route> methods) {}

    private final int bodyLimit;
    private final Map<List<String>, Place> literal = new HashMap<>();
    private final List<Place> withAny = new ArrayList<>();

    Routes(int bodyLimit) {
        this.bodyLimit = bodyLimit;
    }

    /** The limit for routes without their own. */
    int bodyLimit() {
        return bodyLimit;
    }

    /** Adds a route for GET, and for HEAD, which has the same answer without the body. */
    void read(String path, Call.Handler handler) {
        on("GET", path, handler);
        on("HEAD", path, handler);
    }

    void on(String method, String path, Call.Handler handler) {
        on(method, path, bodyLimit, handler);
    }

    void on(String method, String path, int limit, Call.Handler handler) {
        numbered(method, path, limit, call -> {
            NumberedRequest.refuse(call);
            return handler.handle(call);
        });
    }

    /** Adds a route whose handler applies a {@link NumberedRequest} once. All others refuse such a request. */
    void numbered(String method, String path, Call.Handler handler) {
        numbered(method, path, bodyLimit, handler);
    }

    void numbered(String method, String path, int limit, Call.Handler handler) {
        List<String> pattern =
                path.equals("/") ? List.of() : List.of(path.substring(1).split("/"));
        Place place = literal.get(pattern);
        if (place == null) {
            place = new Place(pattern, new LinkedHashMap<>());
            literal.put(pattern, place);
            if (pattern.contains(ANY)) {
                withAny.add(place);
            }
        }
        place.methods().put(method, new Route(handler, limit, Need.of(method, path)));
    }

    /** For tests: the methods of each path. */
    Map<String, Set<String>> served() {
        var served = new HashMap<String, Set<String>>();
        literal.forEach((pattern, place) ->
                served.put("/" + String.join("/", pattern), place.methods().keySet()));
        return served;
    }

    /** The route of a request. Throws a refusal with 404 or 405 if there is none. */
    Route find(String method, List<String> path) {
        Place place = place(path);
        if (place == null) {
            throw Problem.NOT_FOUND.refuse("nothing is served at this path; GET / has a list");
        }
        // HAProxy asks so, unless told otherwise, whether a server is up.
        boolean check = method.equals("OPTIONS") && path.isEmpty();
        Route route = place.methods().get(check ? "GET" : method);
        if (check && route != null) {
            return new Route(route.handler(), route.bodyLimit(), Need.of(method, "/"));
        } else if (route == null) {
            String allowed = String.join(", ", new TreeSet<>(place.methods().keySet()));
            throw Problem.METHOD.refuse("this path takes " + allowed, "Allow", allowed);
        }
        return route;
    }

    private @Nullable Place place(List<String> path) {
        Place exact = literal.get(path);
        if (exact != null && !exact.pattern().contains(ANY)) {
            return exact;
        }
        for (Place place : withAny) {
            if (matches(place.pattern(), path)) {
                return place;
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
