package io.raftqueue.stock;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs each known defect against stock jgroups-raft and both engines, and prints the table. Stock is expected to be red;
 * if it is not, the defect has been fixed and the row can be removed.
 */
@Tag("stock")
class EngineTableTest {
    private final List<String> unexpected = new ArrayList<>();

    @Test
    void jgroupsRaftHasEveryDefectAndRaftQueueHasNone(@TempDir Path directory) throws Exception {
        StringBuilder table =
                new StringBuilder("\n| row | defect | stock jgroups-raft 1.1.6 | RaftQueue |\n|---|---|---|---|\n");
        for (EngineTable.Row row : EngineTable.rows()) {
            table.append("| ").append(row.id()).append(" | ").append(row.defect());
            table.append(" | ").append(runOnStock(row, directory.resolve(row.id())));
            table.append(" | ").append(runOnRaftQueue(row, directory.resolve(row.id() + "-hardened")));
            table.append(" |\n");
        }
        System.out.println(table);
        assertThat(unexpected).isEmpty();
    }

    private String runOnStock(EngineTable.Row row, Path directory) throws Exception {
        Files.createDirectory(directory);
        String[] seen = new String[1];
        try {
            StderrCapture.run(() -> seen[0] = row.stock().run(directory));
            return "red: " + seen[0];
        } catch (Exception | AssertionError e) {
            unexpected.add(row.id() + " was not reproduced on jgroups-raft: " + e);
            return "GREEN: " + brief(e);
        }
    }

    private String runOnRaftQueue(EngineTable.Row row, Path directory) throws Exception {
        if (row.proofs().isEmpty()) {
            unexpected.add(row.id() + " has no RaftQueue test");
        }
        int n = 0;
        List<String> results = new ArrayList<>();
        for (Proof proof : row.proofs()) {
            Path proofDirectory = directory.resolveSibling(directory.getFileName() + "-" + n++);
            try {
                proof.schedule().run(Files.createDirectory(proofDirectory));
                results.add(proof.where());
            } catch (Exception | AssertionError e) {
                unexpected.add(row.id() + " fails on RaftQueue: " + proof.where() + ": " + e);
                results.add("RED: " + proof.where() + ": " + brief(e));
            }
        }
        return "green: " + results.stream().collect(Collectors.joining("; "));
    }

    private static String brief(Throwable e) {
        String text = String.valueOf(e.getMessage()).strip().replaceAll("\\s+", " ");
        return text.length() > 120 ? text.substring(0, 120) + "…" : text;
    }
}
