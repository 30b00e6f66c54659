package io.raftqueue.fray;

import java.io.File;
import java.net.URL;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Runs scenarios in one JVM, until the first failure. {@code .ci/races} passes the class path, the classes of all
 * scenarios, the first seed, the number of rounds or "replay", and the names that select scenarios.
 */
public final class Explorer {
    private static final int REPLAYS = 10;

    private static volatile Schedule unfinished;

    private Explorer() {}

    public static void main(String[] args) {
        Runtime.getRuntime().addShutdownHook(new Thread(Explorer::printReplay));
        try {
            List<Scenario> scenarios = select(load(args[0], args[1]), List.of(args).subList(4, args.length));
            long seed = Long.parseLong(args[2]);
            if (args[3].equals("replay")) {
                replay(scenarios, seed);
            } else {
                explore(scenarios, seed, Integer.parseInt(args[3]));
            }
        } catch (Throwable e) {
            e.printStackTrace(System.out);
            System.out.println("ci: failed: " + e.toString().lines().findFirst().orElseThrow());
            printReplay();
            Runtime.getRuntime().halt(1); // the threads of a schedule may be blocked
        }
    }

    private static List<Scenario> load(String classPath, String classes) throws Exception {
        List<URL> entries = new ArrayList<>();
        for (String entry : classPath.split(File.pathSeparator)) {
            entries.add(new File(entry).toURI().toURL());
        }
        var loader = new PreemptingLoader(entries.toArray(URL[]::new));
        List<Scenario> all = new ArrayList<>();
        for (String name : classes.split(",")) {
            all.addAll(Scenario.of(loader.loadClass(name)));
        }
        return all;
    }

    private static List<Scenario> select(List<Scenario> all, List<String> names) {
        for (String name : names) {
            Scenario.require(all.stream().anyMatch(each -> each.isSelectedBy(name)), "there is no scenario " + name);
        }
        return all.stream()
                .filter(each -> names.isEmpty() || names.stream().anyMatch(each::isSelectedBy))
                .toList();
    }

    private static void explore(List<Scenario> scenarios, long seed, int rounds) throws InterruptedException {
        Scenario.require(rounds > 0, "no schedule runs in " + rounds + " rounds");
        for (int round = 0; round < rounds; round++) {
            for (Scenario scenario : scenarios) {
                runRound(scenario, seed + (long) round * scenario.schedules());
            }
        }
        System.out.printf("ci: %d scenarios passed in %.1f s of CPU%n", scenarios.size(), cpuSeconds());
    }

    private static void runRound(Scenario scenario, long first) throws InterruptedException {
        double began = cpuSeconds();
        Set<Integer> distinct = new HashSet<>();
        long choices = 0;
        for (int i = 0; i < scenario.schedules(); i++) {
            SeededScheduler done = run(scenario, first + i);
            distinct.add(done.fingerprint());
            choices += done.choices();
        }
        Scenario.require(choices > 0, scenario.name() + " never has two threads that can run");
        System.out.printf(
                "%-72s %5d schedules from seed %d, %d distinct, of %d choices; %.1f s of CPU%n",
                scenario.name(),
                scenario.schedules(),
                first,
                distinct.size(),
                choices / scenario.schedules(),
                cpuSeconds() - began);
    }

    /**
     * Runs the schedule several times. Its first run may fill a static cache that the failed run found full, and identity
     * hash codes inside the JDK can add a step.
     */
    private static void replay(List<Scenario> scenarios, long seed) throws InterruptedException {
        for (Scenario scenario : scenarios) {
            for (int i = 0; i < REPLAYS; i++) {
                SeededScheduler done = run(scenario, seed);
                System.out.printf("%s passed, with the choices %08x%n", scenario.name(), done.fingerprint());
            }
        }
    }

    private static SeededScheduler run(Scenario scenario, long seed) throws InterruptedException {
        var schedule = new Schedule(scenario, seed);
        unfinished = schedule;
        schedule.run();
        unfinished = null;
        return schedule.scheduler;
    }

    private static void printReplay() {
        Schedule failed = unfinished;
        if (failed != null) {
            System.out.printf(
                    "ci: failed after %.1f s of CPU, with the choices %08x. To replay: .ci/races --replay %d %s%n",
                    cpuSeconds(), failed.scheduler.fingerprint(), failed.seed, failed.scenario.name());
        }
    }

    private static double cpuSeconds() {
        return ProcessHandle.current().info().totalCpuDuration().orElse(Duration.ZERO).toMillis() / 1000.0;
    }
}
