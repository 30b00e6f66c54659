package io.raftqueue.server.client.messages;

import io.raftqueue.server.client.terminal.Output;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/**
 * Prints pages of messages as one table, or as JSON lines. From the first page in which a message has a tenant or progress, the table has
 * a column for it before the last one.
 */
final class MessageTable {
    private static final int TENANT_WIDTH = 24;
    private static final int PROGRESS_WIDTH = 32;

    private final List<String> headings;
    private final Function<ReceivedMessage, List<String>> cells;
    private boolean headingsPrinted;
    private boolean withTenants;
    private boolean withProgress;

    MessageTable(List<String> headings, Function<ReceivedMessage, List<String>> cells) {
        this.headings = headings;
        this.cells = cells;
    }

    void print(Output out, List<ReceivedMessage> page) {
        if (out.isJson()) {
            out.lines(page.stream().map(ReceivedMessage::json).toList());
            return;
        } else if (page.isEmpty()) {
            return;
        }
        if (!withTenants && page.stream().anyMatch(message -> message.fields().has("tenant"))) {
            withTenants = true;
            headingsPrinted = false;
        }
        if (!withProgress
                && page.stream().anyMatch(message -> !message.progress().isEmpty())) {
            withProgress = true;
            headingsPrinted = false;
        }
        var rows = new ArrayList<List<String>>();
        if (!headingsPrinted) {
            headingsPrinted = true;
            rows.add(row(headings, "TENANT", "PROGRESS"));
        }
        for (ReceivedMessage message : page) {
            rows.add(row(
                    cells.apply(message),
                    Output.orDash(Output.cell(message.text("tenant"), TENANT_WIDTH)),
                    Output.orDash(Output.cell(message.progress(), PROGRESS_WIDTH))));
        }
        out.lines(Output.table(rows));
    }

    private List<String> row(List<String> others, String tenant, String progress) {
        var row = new ArrayList<>(others);
        if (withTenants) {
            row.add(row.size() - 1, tenant);
        }
        if (withProgress) {
            row.add(row.size() - 1, progress);
        }
        return row;
    }
}
