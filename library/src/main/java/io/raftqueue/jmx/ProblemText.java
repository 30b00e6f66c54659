package io.raftqueue.jmx;

import io.raftqueue.internal.model.health.HealthIssue;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Formats problems for a console. Its user may have no command line, so remedies name operations instead of commands. */
final class ProblemText {
    private static final Pattern COMMAND = Pattern.compile("\"queue (\\w+) ([^ \"]+) ?([^\"]*)\"");

    /** Consoles do not wrap long lines. */
    private static final Pattern LINE = Pattern.compile("\\S.{0,69}(?=\\s|$)|\\S{1,70}");

    private ProblemText() {}

    static String of(HealthIssue issue) {
        return cause(issue) + " " + remedy(issue);
    }

    /** A table cell drops line breaks, hence the space. */
    static String of(List<HealthIssue> issues) {
        return issues.stream().map(ProblemText::of).collect(Collectors.joining(" \n"));
    }

    static List<String> lines(List<HealthIssue> issues) {
        var lines = new ArrayList<String>();
        for (HealthIssue issue : issues) {
            LINE.matcher(cause(issue)).results().forEach(line -> lines.add(line.group()));
            LINE.matcher(remedy(issue)).results().forEach(line -> lines.add("    " + line.group()));
        }
        return lines;
    }

    private static String cause(HealthIssue issue) {
        return (issue.critical() ? "Critical: " : "Warning: ") + issue.description() + ".";
    }

    private static String remedy(HealthIssue issue) {
        return COMMAND.matcher(issue.remedy()).replaceAll(command -> Matcher.quoteReplacement(operation(command)));
    }

    private static String operation(MatchResult command) {
        String argument = command.group(3);
        String bean = " on the MBean " + command.group(2);
        return switch (command.group(1)) {
            case "set" ->
                "changeSetting(" + (argument.isEmpty() ? "name, value" : argument.replace("=", ", ")) + ")" + bean;
            case "release" -> "release(" + argument + ")" + bean;
            case "remove" -> "delete(" + argument + ")" + bean;
            case "errors" -> "errors()" + bean;
            case "tenants" -> "tenants(n)" + bean;
            case "recover" -> "NodeDirectory.at(DIR).recover(...) in Java or the server's " + command.group();
            default -> command.group() + " (a command of the server's jar)";
        };
    }
}
