package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.base.text.ErrorPattern;
import io.raftqueue.internal.base.text.FilterText;
import io.raftqueue.internal.base.text.ReservedHeaders;
import io.raftqueue.internal.model.command.AckWithResults;
import io.raftqueue.internal.model.command.CancelMessage;
import io.raftqueue.internal.model.command.CancelRedrive;
import io.raftqueue.internal.model.command.ClientCommand;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandBatch;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.ConfigureOptions;
import io.raftqueue.internal.model.command.ConfigureOptions.Precondition;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.DeliveryCommand.Delivery;
import io.raftqueue.internal.model.command.DeliveryCommand.Lease;
import io.raftqueue.internal.model.command.DeliveryCommand.Nack;
import io.raftqueue.internal.model.command.DeliveryCommand.NackType;
import io.raftqueue.internal.model.command.DeliveryCommand.Pipelining;
import io.raftqueue.internal.model.command.EncodedBatches;
import io.raftqueue.internal.model.command.ExtendExpiry;
import io.raftqueue.internal.model.command.ForgetRecords;
import io.raftqueue.internal.model.command.LimitOutcomes;
import io.raftqueue.internal.model.command.MergeBuckets;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.MessageCodec;
import io.raftqueue.internal.model.command.OutcomeLookup;
import io.raftqueue.internal.model.command.OutcomeStats;
import io.raftqueue.internal.model.command.PurgeTenant;
import io.raftqueue.internal.model.command.QueueMetadata;
import io.raftqueue.internal.model.command.Redrive;
import io.raftqueue.internal.model.command.RedriveStep;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.Rewritten;
import io.raftqueue.internal.model.command.Scheduling;
import io.raftqueue.internal.model.command.Selection;
import io.raftqueue.internal.model.command.SendingCommand;
import io.raftqueue.internal.model.command.SendingCommand.AckAndSend;
import io.raftqueue.internal.model.command.SendingCommand.OutgoingMessage;
import io.raftqueue.internal.model.command.SendingCommand.SendEach;
import io.raftqueue.internal.model.command.SendingCommand.TargetedSend;
import io.raftqueue.internal.model.command.Setting;
import io.raftqueue.internal.model.command.ShortenDelays;
import io.raftqueue.internal.model.command.StartRedrive;
import io.raftqueue.internal.model.command.StoreProgress;
import io.raftqueue.internal.model.command.StoredMessage;
import io.raftqueue.internal.model.command.StoredOutcome;
import io.raftqueue.internal.model.command.StoredState;
import io.raftqueue.internal.model.command.Subscribe;
import io.raftqueue.internal.model.command.Subscriber;
import io.raftqueue.internal.model.command.SubscriberReport;
import io.raftqueue.internal.model.command.SubscriberStats;
import io.raftqueue.internal.model.command.TenantStats;
import io.raftqueue.internal.model.command.TopicStats;
import io.raftqueue.internal.model.command.Unsubscribe;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Runs one script against a state; {@code scripts/README.txt} describes the syntax. The state is restored from its own
 * snapshot before every line, so each script also tests snapshots. Commands pass through the wire format.
 */
final class StateScript implements Changes {
    private static final Pattern SENDING = Pattern.compile(
            "([^=:~+^@?]+)(?:=([^:~+^@?]+))?(?::([^~+^@?]+))?(?:~(\\d+))?(?:\\+(\\d+))?(?:\\^(\\d))?(?:([@?])(.+))?");

    private QueueState state = new QueueState(4);
    private long index;

    /** The offset in milliseconds of cluster time from its default of one second per batch. */
    private long timeOffset;

    /** The offset in seconds of the senders' clocks from cluster time. */
    private long senderClockOffset;

    private String node = "n1";
    private int level = CommandCodec.LEVEL;
    private final Map<String, Long> epochs = new TreeMap<>();
    private final Map<String, byte[]> batches = new TreeMap<>();
    private final Map<String, MessageBody> bodies = new TreeMap<>();
    private final List<String> changes = new ArrayList<>();
    private final Map<String, ReplicatedQueueStats> lastStats = new TreeMap<>();
    private final Set<Class<?>> usedCommands = new HashSet<>();

    /** The move that the leader has prepared. */
    private Command preparedMove;

    /** The step of a redrive that the leader has prepared. */
    private RedriveStep preparedStep;

    /** Executes one line of the script and returns its result. */
    String execute(String line) {
        state = QueueState.restore(state.snapshot());
        List<String> words = List.of(line.split(" +"));
        List<String> arguments = words.subList(1, words.size());
        return switch (words.get(0)) {
            case "batch" -> propose(List.of(line.substring("batch ".length()).split(" *; *")));
            case "level" -> {
                level = Integer.parseInt(arguments.get(0));
                yield "ok";
            }
            case "as" -> {
                node = arguments.get(0);
                yield "ok";
            }
            case "restart" -> {
                epochs.put(node, epoch() + 1);
                yield "epoch " + epoch();
            }
            case "ghost" -> applyFromPreviousEpoch(line.substring("ghost ".length()));
            case "dup" -> apply(batches.get(batchName(epoch(), Long.parseLong(arguments.get(0)))));
            case "gap" -> apply(encode(epoch(), Long.parseLong(arguments.get(0)), List.of("send q lost")));
            case "members" -> members(arguments);
            case "restored" -> {
                state.onRestoredFromBackup(
                        arguments.isEmpty()
                                ? 0
                                : Instant.parse(arguments.get(0)).toEpochMilli());
                yield "ok";
            }
            case "figures" -> figures(arguments.get(0));
            case "tenants" ->
                orNone(state.tenants(arguments.get(0), Integer.parseInt(arguments.get(1))).stream()
                        .map(StateScript::tenant));
            case "topic" -> topic(arguments.get(0));
            case "outcome" -> orNone(arguments.stream().skip(1).map(word -> outcome(arguments.get(0), word)));
            case "outcomes" -> {
                OutcomeStats outcomes = state.stats(arguments.get(0)).outcomes();
                yield "kept " + outcomes.kept() + ", forgotten " + outcomes.forgotten();
            }
            case "queues" -> orNone(state.allStats().stream().map(ReplicatedQueueStats::name));
            case "messages" -> messages(arguments.get(0));
            case "details" -> details(arguments.get(0));
            case "find" ->
                orNone(state.select(arguments.get(0), new Selection.Named(arguments.get(1))).stream()
                        .map(message -> String.valueOf(message.id())));
            case "headers" -> headers(arguments.get(0));
            case "metadata" -> metadata(state.stats(arguments.get(0)));
            case "available" -> String.valueOf(state.stats(arguments.get(0)).available(true));
            case "examine" -> prepareStep(arguments.isEmpty() ? 100 : Integer.parseInt(arguments.get(0)));
            case "redrives" ->
                text(new Result.Redrives(state.stats(arguments.get(0)).redrives()));
            case "prepare" -> prepareMove();
            case "at" -> {
                timeOffset = new BigDecimal(arguments.get(0)).movePointRight(3).longValueExact() - 1_000 * (index + 1);
                yield "ok";
            }
            case "clocks" -> {
                senderClockOffset = Long.parseLong(arguments.get(0));
                yield "ok";
            }
            case "waiting" -> waiting(arguments.get(0), Integer.parseInt(arguments.get(1)));
            case "changes" -> orNone(changes.stream());
            default -> propose(List.of(line));
        };
    }

    private static String tenant(TenantStats tenant) {
        return "%s %d/%d/%d/%d"
                        .formatted(tenant.name(), tenant.ready(), tenant.leased(), tenant.delayed(), tenant.dead())
                + (tenant.ready() > 0 ? " since " + tenant.oldestSentAtMillis() / 1_000 : "")
                + (tenant.isAt(TenantStats.AT_MAX_LEASED) ? " at max leased" : "")
                + (tenant.isAt(TenantStats.AT_RATE_LIMIT) ? " at rate limit" : "")
                + (tenant.isAt(TenantStats.AT_MAX_MESSAGES) ? " full" : "");
    }

    /** @param word an id, or :KEY */
    private String outcome(String queue, String word) {
        StoredOutcome outcome = state.outcome(
                word.startsWith(":")
                        ? OutcomeLookup.byKey(queue, word.substring(1))
                        : new OutcomeLookup(queue, Long.parseLong(word)));
        return outcome.kind().name().toLowerCase(Locale.ROOT)
                + (outcome.hasBody() ? " " + payload(outcome.bodyQueue(), outcome.body()) : "")
                + (outcome.progressBody() == 0 ? "" : " at " + payload(outcome.bodyQueue(), outcome.progressBody()))
                + (outcome.movedTo() == null ? "" : " now " + outcome.movedTo() + " " + outcome.movedId());
    }

    private Command withResults(List<String> texts, Command ack) {
        if (texts.equals(List.of("unprocessed"))) {
            return AckWithResults.ofUnprocessed((DeliveryCommand.SettleCommand) ack);
        }
        List<Integer> positions = IntStream.range(0, texts.size())
                .filter(i -> !texts.get(i).equals("-"))
                .boxed()
                .toList();
        var command = new AckWithResults(
                (DeliveryCommand.SettleCommand) ack,
                positions,
                positions.stream().map(texts::get).map(this::message).toList());
        return texts.contains("!") ? AckWithResults.withoutResults(command) : command;
    }

    private String topic(String name) {
        TopicStats topic = state.stats(name).topic();
        return !state.stats(name).isTopic()
                ? "no topic"
                : "published %d, unmatched %d; ".formatted(topic.published(), topic.unmatched())
                        + orNone(SubscriberReport.of(name, state::stats, queue -> false).stream()
                                .map(StateScript::subscriber));
    }

    private static String subscriber(SubscriberReport report) {
        SubscriberStats stats = report.stats();
        return "%s %d/%d/%d".formatted(stats.queue(), stats.forwarded(), stats.dropped(), stats.refused())
                + (report.blocks() ? " blocks" : "")
                + (report.drops() ? " drops" : "");
    }

    /** Parses QUEUE, optionally followed by /CONDITION for each condition, and by ? for dropWhenFull. */
    private static Subscriber subscriber(String word) {
        List<String> parts = List.of(word.replace("?", "").split("/"));
        return new Subscriber(parts.get(0), FilterText.parseAll(parts.subList(1, parts.size())), word.endsWith("?"));
    }

    private String propose(List<String> commands) {
        long serial = state.lastSerial(uuid(node), epoch()) + 1;
        byte[] batch = encode(epoch(), serial, commands);
        batches.put(batchName(epoch(), serial), batch);
        return apply(batch);
    }

    /** Applies a batch from the member's previous epoch. */
    private String applyFromPreviousEpoch(String command) {
        return apply(encode(epoch() - 1, 1, List.of(command)));
    }

    private String apply(byte[] encoded) {
        changes.clear();
        index++;
        CommandBatch batch = CommandCodec.decode(encoded);
        keepBodies(encoded);
        BatchResult outcome = state.apply(index, 1_000 * index + timeOffset, batch, this);
        if (outcome instanceof BatchResult.Applied applied) {
            return text(applied.results());
        } else if (outcome instanceof BatchResult.Duplicate duplicate) {
            List<Result> cached = duplicate.results();
            return cached == null ? "duplicate, answer not kept" : "duplicate of: " + text(cached);
        } else if (outcome instanceof BatchResult.Gap gap) {
            return "gap, " + gap.expectedSerial() + " expected";
        } else if (outcome instanceof BatchResult.Fenced fenced) {
            return fenced.epoch() < 0 ? "fenced, no member" : "fenced by epoch " + fenced.epoch();
        }
        throw new IllegalStateException("unexpected " + outcome);
    }

    private void keepBodies(byte[] encoded) {
        for (int slot = 0; slot < EncodedBatches.messageCount(encoded); slot++) {
            bodies.put(index + "/" + slot, MessageCodec.decode(EncodedBatches.message(encoded, slot)));
        }
    }

    private byte[] encode(long epoch, long serial, List<String> commands) {
        List<Command> parsed = commands.stream().map(this::command).toList();
        parsed.forEach(command -> usedCommands.add(command.getClass()));
        return CommandCodec.encode(new CommandBatch(level, uuid(node), epoch, serial, parsed));
    }

    /** Returns the command types that the script used. */
    Set<Class<?>> usedCommands() {
        return usedCommands;
    }

    private Command command(String line) {
        var words = new Words(List.of(line.split(" +")));
        String queue = words.get(1);
        return switch (words.get(0)) {
            case "send" -> new Command.Send(queue, message(words.get(2)));
            case "sendall" ->
                new Command.SendAll(queue, words.from(2).map(this::message).toList());
            case "take" -> new Command.Take(queue, words.count(2, 1), words.number(3, 0));
            case "back" ->
                new Command.PutBack(
                        queue,
                        Long.parseLong(words.get(2).substring(1)),
                        words.from(3).map(this::returned).toList());
            case "purge" -> new Command.Purge(queue);
            case "purgetenant" -> new PurgeTenant(queue, words.get(2), words.number(3), words.count(4));
            case "subscribe", "convert" ->
                new Subscribe(
                        queue,
                        words.from(2).map(StateScript::subscriber).toList(),
                        words.get(0).equals("convert"),
                        senderTime());
            case "unsubscribe" -> new Unsubscribe(queue, words.get(2));
            case "configure" -> new Command.Configure(queue, limit(words.get(2)), limit(words.get(3)));
            case "delete" -> new Command.DeleteQueue(queue);
            case "set" -> new Command.Configure(queue, settings(words));
            case "lease" ->
                new Lease(queue, words.count(2, 1), 0, words.millis(3, 0), 7, words.has(4) ? words.get(4) : null);
            case "work" -> new Lease(queue, words.count(2), 0, 0, 7, null, true, 0, true, Pipelining.NONE);
            case "runs" -> {
                var pipelining = new Pipelining(words.count(3), words.has(4));
                yield new Lease(queue, words.count(2), 0, 0, 7, null, true, 0, false, pipelining);
            }
            case "takeruns" -> new Command.Take(queue, words.count(2), words.number(3, 0), true);
            case "receive" -> receive(queue, words.count(2), words.number(3));
            case "setlease" ->
                new DeliveryCommand.Extend(queue, uid(queue), deliveries(words.get(2)), words.millis(3), true);
            case "submit" -> submit(words);
            case "many" -> new SendingCommand.SendMany(queue.split("=")[0], targeted(words, 1));
            case "cancel" -> new SendingCommand.Cancel(queue, words.get(2));
            case "change" -> change(words, Precondition.NONE);
            case "create" -> change(words, Precondition.ABSENT);
            case "update" -> change(words, Precondition.EXISTS);
            case "cancelid" -> new CancelMessage(queue, words.number(2));
            case "progress" ->
                new StoreProgress(queue, uid(queue), deliveries(words.get(2)).get(0), message(words.get(3)));
            case "move" -> preparedMove;
            case "ack" -> new DeliveryCommand.Ack(queue, uid(queue), deliveries(words.get(2)));
            case "nack" -> nack(words, NackType.RETRY);
            case "release" -> nack(words, NackType.RELEASE);
            case "reject" -> nack(words, NackType.REJECT);
            case "extend" ->
                new DeliveryCommand.Extend(queue, uid(queue), deliveries(words.get(2)), words.millis(3, -1));
            case "requeue" ->
                words.has(2)
                        ? new DeliveryCommand.Requeue(queue, words.number(2), 1)
                        : new DeliveryCommand.Requeue(queue, 0, 1_000);
            case "edit" ->
                new DeliveryCommand.RequeueEdited(
                        queue, words.number(2), sending(words.get(3)).message());
            case "start" -> startRedrive(words);
            case "step" -> preparedStep;
            case "stop" -> new CancelRedrive(queue, words.number(2));
            case "redrive" -> redrive(words, false);
            case "redrivedead" -> redrive(words, true);
            case "ready" -> new DeliveryCommand.MakeReady(queue, words.number(2));
            case "remove" -> new DeliveryCommand.Delete(queue, words.number(2));
            case "removedead" -> new DeliveryCommand.Delete(queue, words.number(2), true);
            case "purgedead" -> new DeliveryCommand.PurgeDead(queue);
            case "shorten" -> new ShortenDelays(queue, words.millis(2), 0, words.number(3), words.number(4));
            case "ackleased" -> new DeliveryCommand.AckLeased(queue, uid(queue), deliveries(words.get(2)));
            case "settleany" ->
                new DeliveryCommand.SettleAnyDelivery(queue, uid(queue), deliveries(words.get(2)), words.millis(3, -1));
            case "prolong" -> new ExtendExpiry(queue, words.millis(2), words.millis(3), words.number(4));
            case "pass" -> new DeliveryCommand.PassTime(queue);
            case "results" -> withResults(List.of(words.get(1).split(",")), command(line.split(" +", 3)[2]));
            case "forget" -> new ForgetRecords(queue, words.count(2), words.count(3));
            case "merge" -> new MergeBuckets(queue, words.count(2));
            case "limit" -> new LimitOutcomes(queue, words.number(2));
            case "client" ->
                new ClientCommand(words.number(1), words.number(2), words.count(3), command(line.split(" +", 5)[4]));
            case "each" -> new SendEach(queue, words.from(2).map(this::sending).toList());
            case "finish" ->
                new AckAndSend(queue, uid(queue), deliveries(words.get(2)).get(0), targeted(words, 3));
            default -> throw new IllegalArgumentException("no such command: " + line);
        };
    }

    /** The words of a command. The methods that take a second argument return it if the line ends earlier. */
    private record Words(List<String> all) {
        String get(int at) {
            return all.get(at);
        }

        boolean has(int at) {
            return at < all.size();
        }

        Stream<String> from(int at) {
            return all.stream().skip(at);
        }

        int count(int at) {
            return Integer.parseInt(get(at));
        }

        int count(int at, int absent) {
            return has(at) ? count(at) : absent;
        }

        long number(int at) {
            return Long.parseLong(get(at));
        }

        long number(int at, long absent) {
            return has(at) ? number(at) : absent;
        }

        /** Converts seconds. */
        long millis(int at) {
            return 1_000 * number(at);
        }

        long millis(int at, long absent) {
            return has(at) ? millis(at) : absent;
        }
    }

    private List<TargetedSend> targeted(Words words, int from) {
        return words.from(from)
                .map(word -> word.split("=", 2))
                .map(parts -> new TargetedSend(parts[0], sending(parts[1])))
                .toList();
    }

    private Command redrive(Words words, boolean dead) {
        String queue = words.get(1);
        List<Rewritten> messages = new ArrayList<>();
        for (String word : words.from(3).toList()) {
            String[] parts = word.split("/", 2);
            long id = Long.parseLong(parts[0]);
            messages.add(new Rewritten(id, uid(queue), id, sending(parts[1]).message()));
        }
        return new Redrive(queue, uid(queue), dead, words.get(2), messages);
    }

    private Command startRedrive(Words words) {
        Map<String, String> options = new TreeMap<>();
        words.from(2).map(word -> word.split("=")).forEach(parts -> options.put(parts[0], parts[parts.length - 1]));
        return new StartRedrive(
                words.get(1),
                options.containsKey("own"),
                options.get("in"),
                !options.containsKey("to"),
                List.of(options.getOrDefault("to", options.getOrDefault("origins", words.get(1)))
                        .split(",")),
                Stream.ofNullable(options.get("ids"))
                        .flatMap(ids -> Stream.of(ids.split(",")))
                        .map(Long::valueOf)
                        .toList(),
                options.containsKey("error")
                        ? ErrorPattern.of(options.get("error")).id()
                        : null,
                Integer.parseInt(options.getOrDefault("rate", "0")),
                senderTime());
    }

    private String prepareStep(int limit) {
        RedrivePage page = state.findRedrivePage(0, 1_000 * (index + 1) + timeOffset, limit);
        if (page == null) {
            return "nothing due";
        }
        preparedStep = page.prepare((bodyQueue, body) -> bodies.get(bodyName(bodyQueue, body)));
        return orNone(preparedStep.selected().stream().map(message -> String.valueOf(message.id())));
    }

    private Command receive(String queue, int max, long seconds) {
        long millis = seconds == 0 ? Lease.INSTANT : 1_000 * seconds;
        return new Lease(queue, max, 0, millis, 7, null, true, senderTime());
    }

    private Command submit(Words words) {
        List<String> all = words.from(2).toList();
        String retryId = all.stream()
                .filter(word -> word.startsWith("-retry="))
                .findFirst()
                .orElse(null);
        return new SendEach(
                words.get(1),
                all.stream()
                        .filter(word -> !word.startsWith("-"))
                        .map(this::sending)
                        .toList(),
                new SendingCommand.SendMode(all.contains("-existing"), all.contains("-first"), retryId));
    }

    private Command change(Words words, Precondition precondition) {
        Map<Setting, Long> settings = new EnumMap<>(Setting.class);
        Map<String, String> putLabels = new TreeMap<>();
        Set<String> removeLabels = new TreeSet<>();
        String deadLetterQueue = null;
        for (String word : words.from(2).toList()) {
            String[] parts = word.split("=", -1);
            if (word.startsWith("+")) {
                putLabels.put(parts[0].substring(1), parts[1]);
            } else if (word.startsWith("-")) {
                removeLabels.add(word.substring(1));
            } else if (parts[0].equals("dlq")) {
                deadLetterQueue = parts[1];
            } else {
                settings.put(Setting.valueOf(parts[0]), Long.valueOf(parts[1]));
            }
        }
        return new Command.Configure(
                words.get(1),
                settings,
                new ConfigureOptions(precondition, deadLetterQueue, putLabels, removeLabels, senderTime()));
    }

    private String prepareMove() {
        DeadLetterMoves.Candidates found = state.findMovableDeadLetters("", 100);
        if (found == null) {
            return "none";
        }
        preparedMove = found.command(found.messages().stream()
                .map(message -> found.prepare(
                        message,
                        bodies.get(bodyName(message.bodyQueue(), message.body())),
                        message.errorQueue() == 0 ? null : payload(message.errorQueue(), message.errorBody())))
                .toList());
        return orNone(found.messages().stream().map(message -> String.valueOf(message.id()))) + " from " + found.queue()
                + " to " + found.target();
    }

    /** Parses TEXT, optionally preceded by TENANT% and followed by =GROUP, :KEY, ~TTL, +DELAY, ^PRIORITY, @NAME or ?NAME, and &HEADER=VALUE. */
    private OutgoingMessage sending(String withHeaders) {
        List<String> items = List.of(withHeaders.split("&"));
        String word = items.get(0);
        String tenant = word.contains("%") ? word.substring(0, word.indexOf('%')) : null;
        Matcher parts = SENDING.matcher(word.substring(word.indexOf('%') + 1));
        if (!parts.matches()) {
            throw new IllegalArgumentException("no such message: " + word);
        }
        MessageBody plain = message(parts.group(1));
        Map<String, String> headers = new TreeMap<>();
        Map.of(ReservedHeaders.GROUP, 2, ReservedHeaders.PRIORITY, 6, ReservedHeaders.NAME, 8)
                .forEach((header, group) -> headers.compute(header, (name, none) -> parts.group(group)));
        headers.compute(ReservedHeaders.TENANT, (name, none) -> tenant);
        items.stream().skip(1).map(item -> item.split("=", 2)).forEach(pair -> headers.put(pair[0], pair[1]));
        Scheduling.OnName onName = parts.group(7) == null
                ? Scheduling.OnName.UNNAMED
                : parts.group(7).equals("@") ? Scheduling.OnName.REPLACE : Scheduling.OnName.KEEP;
        return new OutgoingMessage(
                new MessageBody(plain.payload(), plain.contentType(), headers, plain.sentAtMillis(), parts.group(3)),
                parts.group(5) == null ? -1 : 1_000 * Long.parseLong(parts.group(5)),
                parts.group(4) == null ? -1 : 1_000 * Long.parseLong(parts.group(4)),
                new Scheduling(
                        parts.group(6) == null ? 0 : Integer.parseInt(parts.group(6)),
                        onName,
                        false,
                        false,
                        tenant != null));
    }

    /** Parses NAME=VALUE pairs. */
    private static Map<Setting, Long> settings(Words words) {
        Map<Setting, Long> settings = new EnumMap<>(Setting.class);
        for (String word : words.from(2).toList()) {
            String[] parts = word.split("=");
            settings.put(Setting.valueOf(parts[0]), Long.valueOf(parts[1]));
        }
        return settings;
    }

    private long uid(String queue) {
        ReplicatedQueueStats stats = state.stats(queue);
        return stats == null ? 1 : stats.uid();
    }

    /** Parses a comma-separated list of ID@BATCH. */
    private static List<Delivery> deliveries(String word) {
        return Arrays.stream(word.split(","))
                .map(item -> item.split("@"))
                .map(parts -> new Delivery(Long.parseLong(parts[0]), Long.parseLong(parts[1])))
                .toList();
    }

    /**
     * @param words may end with the delay in seconds (- for the queue's setting) and the error text
     */
    private Command nack(Words words, NackType ending) {
        long delay = !words.has(3) || words.get(3).equals("-") ? -1 : words.millis(3);
        return new Nack(
                words.get(1),
                uid(words.get(1)),
                deliveries(words.get(2)),
                ending,
                delay,
                words.has(4) ? message(words.get(4)) : null);
    }

    private static Long limit(String word) {
        return word.equals("-") ? null : Long.valueOf(word);
    }

    private Command.Returned returned(String word) {
        String[] parts = word.split("=", 2);
        return new Command.Returned(Long.parseLong(parts[0]), sending(parts[1]).message());
    }

    private MessageBody message(String text) {
        return new MessageBody(text.getBytes(StandardCharsets.UTF_8), "text/plain", Map.of(), senderTime(), null);
    }

    private long senderTime() {
        return 1_000 * (index + 1 + senderClockOffset);
    }

    private String text(List<Result> results) {
        return results.stream().map(this::text).collect(Collectors.joining("; "));
    }

    private String text(Result result) {
        if (result instanceof Result.Sent sent) {
            return "sent " + ids(sent.firstId(), sent.count());
        } else if (result instanceof Result.Taken taken) {
            return taken.count() == 0 ? "empty" : "took " + taken(taken);
        } else if (result instanceof Result.Leased leased) {
            return leased.count() == 0 ? "nothing ready" : leased(leased);
        } else if (result instanceof Result.Settled settled) {
            return (settled.stale().isEmpty() ? "settled" : "stale " + settled.stale())
                    + (settled.cancelled().isEmpty() ? "" : ", cancelled " + settled.cancelled());
        } else if (result instanceof Result.Progress progress) {
            return (progress.finished() ? "finished" : "paused") + " before " + progress.nextId();
        } else if (result instanceof Result.Requeued requeued) {
            return "requeued " + requeued.count();
        } else if (result instanceof Result.SentEach sent) {
            return "ids " + sent.ids().stream().map(String::valueOf).collect(Collectors.joining(" "));
        } else if (result instanceof Result.Runs runs) {
            return runs.parts().stream().map(this::text).collect(Collectors.joining(" | "));
        } else if (result instanceof Result.SentWithStatus sent) {
            return orNone(sent.outcomes().stream().map(StateScript::outcome));
        } else if (result instanceof Result.Cancelled cancelled) {
            return (cancelled.id() == 0 ? "nothing waits" : "cancelled " + cancelled.id())
                    + leasedNote(cancelled.leasedId());
        } else if (result instanceof Result.Redrives all) {
            return orNone(all.redrives().stream()
                    .map(task -> "#%d %s %d/%d moved %d skipped %d"
                            .formatted(
                                    task.id(),
                                    task.state(),
                                    task.examined(),
                                    task.total(),
                                    task.moved(),
                                    task.skipped())));
        } else if (result instanceof Result.Done) {
            return "done";
        } else if (result instanceof Result.PutBack back) {
            return "put back " + back.count();
        } else if (result instanceof Result.Purged purged) {
            return "purged " + purged.count();
        } else if (result instanceof Result.Configured) {
            return "configured";
        } else if (result instanceof Result.Deleted deleted) {
            return deleted.existed() ? "deleted" : "nothing to delete";
        } else if (result instanceof Result.Refused refused) {
            return "refused " + refused.reason() + (refused.at() < 0 ? "" : " of message " + (refused.at() + 1))
                    + (refused.tenant() == null ? "" : " for tenant " + refused.tenant())
                    + (refused.queue() == null ? "" : " by " + refused.queue());
        }
        throw new IllegalStateException("unexpected " + result);
    }

    private static String outcome(Result.SendOutcome outcome) {
        return outcome.id() + " " + outcome.kind().name().toLowerCase(Locale.ROOT)
                + (outcome.replacedId() == 0 ? "" : " " + outcome.replacedId()) + leasedNote(outcome.leasedId());
    }

    private static String leasedNote(long id) {
        return id == 0 ? "" : " (" + id + " is leased)";
    }

    private Stream<StoredMessage> stored(String queue) {
        return state.messages(queue, EnumSet.allOf(StoredState.class), 0, 100).stream();
    }

    private String headers(String queue) {
        return orNone(stored(queue)
                .map(message -> message.id() + " "
                        + bodies.get(bodyName(message.bodyQueue(), message.body()))
                                .headers()));
    }

    private static String metadata(ReplicatedQueueStats stats) {
        QueueMetadata metadata = stats.metadata();
        return "created at %d, modified at %d, %s"
                .formatted(metadata.createdAtMillis() / 1_000, metadata.modifiedAtMillis() / 1_000, metadata.labels());
    }

    private String taken(Result.Taken taken) {
        List<String> texts = new ArrayList<>();
        for (int i = 0; i < taken.count(); i++) {
            texts.add(taken.firstId() + i + "=" + payload(taken.bodyQueue(), taken.firstBody() + i));
        }
        return String.join(" ", texts);
    }

    private String leased(Result.Leased leased) {
        List<String> texts = new ArrayList<>();
        for (int i = 0; i < leased.count(); i++) {
            texts.add("%d@%d=%s"
                    .formatted(
                            leased.firstId() + i, leased.entry(), payload(leased.bodyQueue(), leased.firstBody() + i)));
        }
        Result.Checkpoint progress = leased.progress();
        return "leased " + String.join(" ", texts) + " for " + leased.leaseMillis() / 1_000 + " s, delivery "
                + leased.deliveryCount() + (leased.expirations() > 0 ? ", " + leased.expirations() + " expired" : "")
                + (progress == null ? "" : ", from " + payload(progress.bodyQueue(), progress.body()))
                + (leased.runEnd() > 0 ? ", run to " + leased.runEnd() : "")
                + (leased.firstDeliveredAtMillis() == 0 ? "" : ", first at " + leased.firstDeliveredAtMillis() / 1_000);
    }

    private String messages(String queue) {
        return orNone(stored(queue)
                .map(message -> message.id() + " " + message.state().name().toLowerCase(Locale.ROOT)
                        + (message.until() == 0 ? "" : " until " + message.until() / 1_000)
                        + (message.deliveries() == 0 ? "" : " #" + message.deliveries())
                        + (message.errorQueue() == 0 ? "" : " " + payload(message.errorQueue(), message.errorBody()))));
    }

    private String details(String queue) {
        return state.stats(queue).deliveries().failed() + " failed; "
                + orNone(stored(queue)
                        .map(message -> message.id()
                                + (message.consumer() == null ? "" : " held by " + message.consumer())
                                + (message.blockedBy() == 0 ? "" : " waits for " + message.blockedBy())
                                + (message.diedAt() == 0 ? "" : " died at " + message.diedAt() / 1_000)));
    }

    private String members(List<String> names) {
        state.retainSessions(names.stream().map(StateScript::uuid).collect(Collectors.toCollection(TreeSet::new)));
        return "ok";
    }

    private String figures(String queue) {
        ReplicatedQueueStats f = state.stats(queue);
        if (f == null) {
            return "no such queue";
        }
        return "uid %d, waiting %d of %d bytes, head %d sent at %d, next %d; sent %d taken %d purged %d refused %d; limits %d %d"
                .formatted(
                        f.uid(),
                        f.depth(),
                        f.bytes(),
                        f.headId(),
                        f.headSentAtMillis() / 1000,
                        f.nextId(),
                        f.sent(),
                        f.taken(),
                        f.purged(),
                        f.refused(),
                        f.maxMessages(),
                        f.maxBytes());
    }

    private String waiting(String queue, int limit) {
        return orNone(state.messages(queue, EnumSet.of(StoredState.READY), 0, limit).stream()
                .map(message -> message.id() + "=" + payload(message.bodyQueue(), message.body())));
    }

    @Override
    public void stored(long queueUid, long firstId, int count, long at, int firstSlot) {
        changes.add("stored #" + queueUid + " " + ids(firstId, count) + " from slot " + firstSlot);
        for (int i = 0; i < count; i++) {
            bodies.put(bodyName(queueUid, firstId + i), bodies.get(at + "/" + (firstSlot + i)));
        }
    }

    @Override
    public void removed(long queueUid, long firstId, long count) {
        changes.add("removed #" + queueUid + " " + ids(firstId, count));
    }

    @Override
    public void queueDropped(long queueUid, String queue) {
        changes.add("dropped " + queue + " #" + queueUid);
        lastStats.remove(queue);
    }

    @Override
    public void bodiesDropped(long bodyQueue) {
        changes.add("dropped #" + bodyQueue);
    }

    @Override
    public void stats(ReplicatedQueueStats stats) {
        boolean more = stats.hasMoreAvailableThan(lastStats.put(stats.name(), stats));
        changes.add("figures " + stats.name() + " " + stats.depth() + (more ? " more" : ""));
    }

    private static String orNone(Stream<String> items) {
        String joined = items.collect(Collectors.joining(", "));
        return joined.isEmpty() ? "none" : joined;
    }

    private static String ids(long first, long count) {
        return count == 1 ? "" + first : first + ".." + (first + count - 1);
    }

    private String payload(long bodyQueue, long body) {
        return new String(bodies.get(bodyName(bodyQueue, body)).payload(), StandardCharsets.UTF_8);
    }

    private static String bodyName(long queueUid, long id) {
        return "#" + queueUid + " " + id;
    }

    private String batchName(long epoch, long serial) {
        return node + " " + epoch + " " + serial;
    }

    private long epoch() {
        return epochs.getOrDefault(node, 1L);
    }

    private static UUID uuid(String name) {
        return UUID.nameUUIDFromBytes(name.getBytes(StandardCharsets.UTF_8));
    }
}
