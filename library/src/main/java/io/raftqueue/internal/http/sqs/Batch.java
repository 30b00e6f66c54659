package io.raftqueue.internal.http.sqs;

import io.raftqueue.internal.http.Uri;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.function.Function;

/** The entries of a batch request and their results. An invalid entry fails alone; invalid ids fail the request. */
final class Batch {
    private static final int MAX_ENTRIES = 10;
    private static final int MAX_ID_LENGTH = 80;

    /** A valid entry. */
    record Entry<T>(String id, T value) {}

    private final List<Struct> entries;
    private final List<Struct> successful = new ArrayList<>();
    private final List<Struct> failed = new ArrayList<>();

    Batch(Struct parameters) {
        entries = parameters.structs(Field.ENTRIES);
        if (entries.isEmpty()) {
            throw SqsError.EMPTY_BATCH.exception("a batch needs at least one entry");
        } else if (entries.size() > MAX_ENTRIES) {
            throw tooManyEntries(Integer.toString(entries.size()));
        }
        var ids = new HashSet<String>();
        for (Struct entry : entries) {
            String id = entry.text(Field.ID);
            if (id == null || !Text.isName(id, MAX_ID_LENGTH, "-_")) {
                throw SqsError.INVALID_ENTRY_ID.exception(
                        "A batch entry id can only contain alphanumeric characters, hyphens and underscores. "
                                + "It can be at most " + MAX_ID_LENGTH + " letters long.");
            } else if (!ids.add(id)) {
                throw SqsError.ENTRY_IDS_NOT_DISTINCT.exception("several entries have the Id " + Uri.abbreviate(id));
            }
        }
    }

    static SqsException tooManyEntries(String count) {
        return SqsError.TOO_MANY_ENTRIES.exception(
                "Maximum number of entries per request are " + MAX_ENTRIES + ". You have sent " + count + ".");
    }

    List<Struct> entries() {
        return entries;
    }

    /** Returns the entries that the parser accepts, in order, and fails the others. */
    <T> List<Entry<T>> parse(Function<Struct, T> parser) {
        var valid = new ArrayList<Entry<T>>(entries.size());
        for (Struct entry : entries) {
            String id = entry.required(Field.ID);
            try {
                valid.add(new Entry<>(id, parser.apply(entry)));
            } catch (SqsException e) {
                fail(id, e);
            }
        }
        return valid;
    }

    void succeed(String id, Struct result) {
        successful.add(result.with(Field.ID, id));
    }

    void fail(String id, SqsException e) {
        failed.add(new Struct()
                .with(Field.ID, id)
                .with(Field.SENDER_FAULT, e.error.isSenderFault())
                .with(Field.CODE, e.error.code)
                .with(Field.MESSAGE, e.detail()));
    }

    Struct result() {
        return new Struct().with(Field.SUCCESSFUL, successful).with(Field.FAILED, failed);
    }
}
