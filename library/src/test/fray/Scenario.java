package io.raftqueue.fray;

import java.lang.annotation.Annotation;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.SplittableRandom;

/** A method with the annotation {@code Race}, and its number of schedules in a round. */
record Scenario(Method method, int schedules) {
    /** Returns the scenarios of a class. Fails if one of its methods looks like a scenario, but would not run. */
    static List<Scenario> of(Class<?> type) throws ReflectiveOperationException {
        Class<? extends Annotation> race = type.getClassLoader()
                .loadClass("io.raftqueue.simulation.Race")
                .asSubclass(Annotation.class);
        require(type.getName().endsWith("Races"), type + " has a @Race, so its name must end in Races");
        for (Class<?> member : type.getNestMembers()) {
            for (Method method : member.getDeclaredMethods()) {
                require(member == type || !method.isAnnotationPresent(race), method + " is in a nested class");
            }
        }
        List<Scenario> found = new ArrayList<>();
        for (Method method : type.getDeclaredMethods()) {
            if (method.isAnnotationPresent(race)) {
                int schedules = (int) race.getMethod("schedules").invoke(method.getAnnotation(race));
                require(schedules > 0, method + " runs no schedule");
                method.setAccessible(true);
                found.add(new Scenario(method, schedules));
            } else {
                require(Modifier.isPrivate(method.getModifiers()), method + " must be private, or a @Race");
            }
        }
        require(!found.isEmpty(), type + " has no @Race");
        found.sort(Comparator.comparing(Scenario::name));
        return found;
    }

    static void require(boolean holds, String otherwise) {
        if (!holds) {
            throw new IllegalArgumentException(otherwise);
        }
    }

    String name() {
        return method.getDeclaringClass().getSimpleName() + "#" + method.getName();
    }

    boolean isSelectedBy(String selector) {
        return name().equals(selector) || name().startsWith(selector + "#");
    }

    void run(SplittableRandom random) throws Throwable {
        var constructor = method.getDeclaringClass().getDeclaredConstructor();
        constructor.setAccessible(true);
        try {
            method.invoke(
                    constructor.newInstance(), method.getParameterCount() == 0 ? new Object[0] : new Object[] {random});
        } catch (InvocationTargetException e) {
            throw e.getCause();
        }
    }
}
