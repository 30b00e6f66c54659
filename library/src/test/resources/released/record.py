#!/usr/bin/env python3
"""Records what a release stores, and how it answers requests about that data: record.py QUEUE.JAR COMMIT

Writes COMMIT-*.zip, .backup, -export.jsonl, -access.txt, -sqs.env and -*-responses.jsonl beside this file. It reads
COMMIT-stack.xml, a JGroups stack that uses only the node's Raft address.
Before you record a release, add its new kinds of state to fill(), and requests that reveal them to checks().

It needs Java and libfaketime. The data is written with a clock in the future. A cluster's clock never runs backwards, so the
recorded delays, keys and retry IDs are still in force on whatever day the tests run.
"""
import contextlib
import http.client
import json
import os
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
import zipfile
from datetime import datetime, timedelta, timezone
from pathlib import Path

JAR = str(Path(sys.argv[1]).resolve())
OUT = str(Path(__file__).resolve().parent / sys.argv[2])
FUTURE_DAYS = 60 * 365

# Free text, and values that depend on the number of log entries.
UNSTABLE = {"detail", "message", "receipt", "ReceiptHandle"}


def java(days):
    clock = ["env", "FAKETIME_FORCE_MONOTONIC_FIX=0", "faketime", "-m", "--exclude-monotonic", "-f", f"+{days}d"]
    return (clock if days else []) + ["java", "-XX:TieredStopAtLevel=1", "-jar", JAR]


def queue(*arguments, days=0, **options):
    return subprocess.run(java(days) + list(arguments), check=True, stdout=subprocess.PIPE, **options).stdout


def free_port():
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return probe.getsockname()[1]


def rest(line, body=None, **headers):
    request = {"request": line, "headers": {name.replace("_", "-"): value for name, value in headers.items()}}
    return request | {"body": "" if body is None else body if isinstance(body, str) else json.dumps(body)}


def sqs(action, name=None, invocation=None, **body):
    if name:
        body["QueueUrl"] = "http://localhost/000000000000/" + name
    headers = {"amz_sdk_invocation_id": invocation} if invocation else {}
    return rest("POST /", body, X_Amz_Target="AmazonSQS." + action, Content_Type="application/x-amz-json-1.0", **headers)


def awaited(request, ready):
    """Marks a request about work in the background. It is repeated until its response is ready, or is the recorded one."""
    return request | {"awaited": True, "ready": ready}


class Node:
    def __init__(self, port):
        self.port = port
        self.server = f"--server=localhost:{port}"

    def ask(self, request):
        if "ready" in request:
            wait_until(lambda: request["ready"](self.ask_once(request)[1]))
        return self.ask_once(request)

    def ask_once(self, request):
        with contextlib.closing(http.client.HTTPConnection("localhost", self.port, timeout=60)) as connection:
            connection.request(*request["request"].split(" "), request["body"].encode(), request["headers"])
            response = connection.getresponse()
            body = response.read()
            return response.status, json.loads(body) if "json" in response.getheader("Content-Type", "") else None

    def do(self, request):
        status, body = self.ask(request)
        assert status < 300, (request, status, body)
        return body

    def is_ready(self):
        try:
            return self.ask(rest("GET /readyz"))[0] == 200
        except ConnectionRefusedError:
            return False


def wait_until(condition, interval=0.1):
    deadline = time.monotonic() + 120
    while not condition():
        assert time.monotonic() < deadline, "timed out"
        time.sleep(interval)


@contextlib.contextmanager
def running(directory, days=0, options=()):
    node = Node(free_port())
    flags = ["-leader", "-id=node01", f"-dir={directory}", f"-raddr=localhost:{free_port()}", f"-haddr=localhost:{node.port}"]
    process = subprocess.Popen(java(days) + flags + list(options), stdout=subprocess.PIPE, start_new_session=True)
    try:
        wait_until(node.is_ready)
        yield node
    finally:
        # faketime passes no signal on to the JVM, and does not wait for it. The JVM's output ends when it exits.
        os.killpg(process.pid, signal.SIGTERM)
        process.communicate()


KEYED = rest("POST /queues/jobs/messages?priority=2", {"id": "J-keyed"}, Idempotency_Key="job-1", Message_Header="source=shop")
IN_SESSION = rest("POST /queues/mails/messages", "in a session", Raftqueue_Session="recorded-session-1", Raftqueue_Request="1")
RETRIED = sqs(
    "SendMessage", "events", "invocation-1", MessageBody="with attributes", MessageGroupId="tenant-1",
    MessageAttributes={
        "cents": {"DataType": "Number", "StringValue": "990"},
        "logo": {"DataType": "Binary", "BinaryValue": "AP8="}},
    MessageSystemAttributes={
        "AWSTraceHeader": {"DataType": "String", "StringValue": "Root=1-5759e988-bd862e3fe1be46a994272793"}})
DEDUPLICATED = sqs("SendMessage", "steps.fifo", MessageBody="a1", MessageGroupId="a", MessageDeduplicationId="step-1")


def redrives(name, state):
    return awaited(rest(f"GET /queues/{name}/redrives"), lambda body: body["redrives"][0]["state"] == state)


def arn(name):
    return "arn:aws:sqs:us-east-1:000000000000:" + name


def kill_all(node, name, payloads, reason):
    """Sends up to 100 messages and makes them dead letters."""
    node.do(rest(f"POST /queues/{name}/messages:batch", payloads))
    for message in node.do(rest(f"POST /queues/{name}/lease?max=100&lease=1h"))["messages"]:
        node.do(rest(f"POST /queues/{name}/deliveries/{message['receipt']}/reject?reason={reason}"))


def lease_one(node, name, options=""):
    """Leases a message, and returns the beginning of the requests that settle it."""
    message = node.do(rest(f"POST /queues/{name}/lease?wait=20s&{options}"))["messages"][0]
    return f"POST /queues/{name}/deliveries/{message['receipt']}/"


def fill_level_8(node):
    """Creates the state that level 8 added. Returns the requests that reveal it."""
    do = node.do

    def lease(name, options):
        messages = do(rest(f"POST /queues/{name}/lease?wait=20s&{options}"))["messages"]
        return [f"POST /queues/{name}/deliveries/{message['receipt']}/" for message in messages]

    # Runs: of two groups, and of messages without a group
    do(rest("PUT /queues/runs", {"retryDelay": "0s"}))
    do(rest("POST /queues/runs/messages:batch", {"messages": [
        {"payload": f"{group}{number}", "group": group} for group in "ab" for number in (1, 2, 3)]}))
    grouped = lease("runs", "max=6&lease=12h&pipelined=true")
    assert len(grouped) == 6
    do(rest(grouped[0] + "ack"))
    do(rest("PUT /queues/sequence", {"retryDelay": "1h", "maxRetryDelay": "1h"}))
    do(rest("POST /queues/sequence/messages:batch", [1, 2, 3, 4]))
    sequence = lease("sequence", "max=3&lease=12h&pipelined=true")

    # A lease that expired, and a delivery that was released
    do(rest("PUT /queues/endings", {"retryDelay": "0s"}))
    do(rest("POST /queues/endings/messages:batch", ["released", "expired"]))
    released = lease("endings", "lease=1h")[0]
    lease("endings", "lease=1s")
    do(rest(released + "release"))
    wait_until(lambda: do(rest("GET /queues/endings"))["leased"] == 0)

    # A longer time to live for the messages that have the queue's, and a purge
    do(rest("PUT /queues/extended", {"timeToLive": "100d"}))
    do(rest("POST /queues/extended/messages", "from the queue"))
    do(rest("POST /queues/extended/messages?ttl=50d", "its own"))
    do(rest("PUT /queues/extended?extendWaiting=true", {"timeToLive": "200d"}))
    do(rest("POST /queues/purged/messages:batch", {"messages": [{"payload": n, "priority": n % 3} for n in range(9)]}))
    do(rest("DELETE /queues/purged/messages"))

    # Redrives: one that is completed, one that was cancelled, and one that waits for capacity in its target
    kill_all(node, "refunds", ["fixed"], "bank+closed")
    do(rest("POST /queues/refunds/redrives?all=true"))
    do(redrives("refunds", "completed"))
    do(rest("POST /queues/refunds/receive"))
    do(rest("PUT /queues/refunds-v2", {"maxMessages": 2}))
    kill_all(node, "refunds", [f"R-{number}" for number in range(1, 7)], "no+account")
    cancelled = do(rest("POST /queues/refunds/redrives?ids=2,3,4&to=refunds-v2"))["id"]
    do(redrives("refunds", "waiting"))
    do(rest(f"POST /queues/refunds/redrives/{cancelled}/cancel"))
    do(rest("POST /queues/refunds-v2/receive"))
    error = do(rest("GET /queues/refunds/errors"))["errors"][0]["id"]
    do(rest(f"POST /queues/refunds/redrives?error={error}&to=refunds-v2&rate=1000"))
    wait_until(lambda: do(rest("GET /queues/refunds-v2"))["depth"] == 2)
    do(redrives("refunds", "waiting"))

    # SQS: a move task that waits, a delete by an earlier delivery, and a FIFO queue that returns a run
    do(rest("PUT /queues/claims-dead", {}))
    do(rest("PUT /queues/claims", {"deadLetterQueue": "claims-dead"}))
    kill_all(node, "claims", ["C-1", "C-2", "C-3"], "too+late")
    wait_until(lambda: do(rest("GET /queues/claims-dead"))["depth"] == 3)
    do(rest("PUT /queues/claims", {"maxMessages": 1}))
    do(sqs("StartMessageMoveTask", SourceArn=arn("claims-dead")))
    do(redrives("claims-dead", "waiting"))
    do(sqs("CreateQueue", QueueName="slow"))
    do(sqs("SendMessage", "slow", MessageBody="received twice"))
    earlier = do(sqs("ReceiveMessage", "slow", VisibilityTimeout=0))["Messages"][0]["ReceiptHandle"]
    do(sqs("ReceiveMessage", "slow", VisibilityTimeout=40000))
    do(sqs("CreateQueue", QueueName="runs.fifo", Attributes={"FifoQueue": "true", "ContentBasedDeduplication": "true"}))
    for body in ("a1", "a2", "a3"):
        do(sqs("SendMessage", "runs.fifo", MessageBody=body, MessageGroupId="a"))
    run = do(sqs("ReceiveMessage", "runs.fifo", MaxNumberOfMessages=2, VisibilityTimeout=40000))["Messages"]
    assert len(run) == 2

    return [
        rest("POST /queues/runs/lease?max=10&pipelined=true"),
        rest(grouped[1] + "nack"), rest(grouped[2] + "ack"), rest(grouped[3] + "ack"),
        rest("POST /queues/runs/lease?max=10&lease=1h&pipelined=true"),
        rest(sequence[0] + "nack"), rest(sequence[1] + "ack"),
        rest("POST /queues/sequence/lease?max=10&lease=1h&pipelined=true"),
        *[rest("POST /queues/endings/lease?lease=1h") for _ in range(2)],
        rest("GET /queues/refunds/redrives"),
        rest("PUT /queues/refunds-v2", {"maxMessages": 0}),
        redrives("refunds", "completed"),
        rest("POST /queues/refunds-v2/receive?max=10"),
        sqs("ListMessageMoveTasks", SourceArn=arn("claims-dead")),
        rest("PUT /queues/claims", {"maxMessages": 0}),
        redrives("claims-dead", "completed"),
        rest("POST /queues/claims/receive?max=10"),
        sqs("DeleteMessage", "slow", ReceiptHandle=earlier),
        rest("GET /queues/slow"),
        sqs("ReceiveMessage", "runs.fifo"),
        *[sqs("DeleteMessage", "runs.fifo", ReceiptHandle=message["ReceiptHandle"]) for message in run],
        sqs("ReceiveMessage", "runs.fifo", MaxNumberOfMessages=10)]


def fill_tenants(node):
    """Creates tenants with turns, limits and a purge. Returns the requests that reveal them."""
    do = node.do

    def send(name, tenants):
        do(rest(f"POST /queues/{name}/messages:batch", {"messages": [
            {"payload": f"{tenant}{number}", "tenant": tenant} for number, tenant in enumerate(tenants)]}))

    do(rest("PUT /queues/shared", {"lease": "12h", "retryDelay": "0s", "tenantMaxLeased": 2, "tenantMaxMessages": 4}))
    send("shared", "aaaabbbccdd")
    do(rest("POST /queues/shared/messages?tenant=b&delay=30d", "delayed"))
    held = [lease_one(node, "shared") for _ in "abc"]
    do(rest(held[1] + "reject?reason=no+plan"))
    do(rest("DELETE /queues/shared/tenants/c"))
    do(rest("POST /queues/shared/messages", "without a tenant"))
    do(rest("PUT /queues/metered", {"tenantRateLimit": "1/24h"}))
    send("metered", "aabb")
    do(rest("POST /queues/metered/receive"))
    do(rest("PUT /queues/fair", {"fairReceives": True}))
    for number, tenant in enumerate("aab"):
        do(sqs("SendMessage", "fair", MessageBody=f"{tenant}{number}", MessageGroupId=tenant))

    return [
        rest("POST /queues/shared/messages?tenant=a", "one too many"),
        rest(held[2] + "nack"),  # its tenant was purged, so it is not delivered again
        *[rest("POST /queues/shared/lease") for _ in range(7)],
        rest(held[0] + "ack"), rest("POST /queues/shared/lease"),
        rest("GET /queues/shared/tenants"),
        *[rest("POST /queues/metered/receive?max=10") for _ in range(2)],
        *[sqs("ReceiveMessage", "fair", VisibilityTimeout=40000) for _ in range(3)]]


def fill_topics(node):
    """Creates topics whose subscribers share bodies, filter, drop and block. Returns the requests that reveal them."""
    do = node.do

    def publish(payload, **headers):
        return rest("POST /queues/news/messages:batch", {"messages": [{"payload": payload, "headers": headers}]})

    do(rest("PUT /queues/news", {"deduplicationWindow": "7d"}))
    do(publish("before the first subscription"))
    do(rest("PUT /queues/news/subscriptions/news-paid", {"filter": {"type": ["paid", "refunded"], "test": {"exists": False}}}))
    do(publish("unmatched"))
    do(rest("PUT /queues/news-eu", {"maxMessages": 1}))
    do(rest("PUT /queues/news/subscriptions/news-eu", {"filter": {"region": {"prefix": "eu-"}}}))
    do(rest("PUT /queues/news-sample", {"maxMessages": 2}))
    do(rest("PUT /queues/news/subscriptions/news-sample", {"dropWhenFull": True}))
    for name in ("news-all", "news-left"):
        do(rest(f"PUT /queues/news/subscriptions/{name}"))
    do(publish("for everyone", type="paid", region="eu-west"))
    do(rest("DELETE /queues/news/subscriptions/news-left"))
    do(rest("POST /queues/news-all/receive"))
    do(publish("a test", type="paid", test="yes"))
    keyed = rest("POST /queues/news/messages?tenant=a&priority=3", "keyed", Idempotency_Key="news-1")
    do(keyed)
    do(rest("POST /queues/news/messages?name=n-1&delay=30d", "named"))
    blocked = publish("blocked", region="eu-north")
    assert node.ask(blocked)[0] == 429

    return [
        keyed, blocked, rest("POST /queues/news/messages", "new", Message_Header="type=refunded"),
        rest("POST /queues/news/messages:cancel?name=n-1"),
        rest("PUT /queues/endings/subscriptions/news-all"),  # it has leased messages, so it needs a conversion
        rest("GET /queues/news/subscriptions"),
        *[rest(f"POST /queues/news{suffix}/receive?max=10") for suffix in ("", "-all", "-paid", "-eu", "-sample", "-left")]]


def fill_outcomes(node):
    """Creates an outcome of each kind, and results of each form. Returns the requests that reveal them."""
    do = node.do
    ids = []

    def send(options="", **headers):
        ids.append(do(rest(f"POST /queues/reports/messages?{options}", "report", **headers))["id"])

    do(rest("PUT /queues/reports-dead", {}))
    do(rest("PUT /queues/reports", {
        "keepOutcomes": "7d", "deduplicationWindow": "7d", "lease": "12h", "deadLetterQueue": "reports-dead"}))
    for number, ack in enumerate([
            {"result": {"rows": 7}}, None, None, {"resultBase64": "AP8C", "contentType": "image/png"},
            {"result": "sent on", "contentType": "text/plain", "sends": [{"queue": "reports-dead", "payload": "copy"}]}]):
        send(Idempotency_Key=f"report-{number}")
        do(rest(lease_one(node, "reports") + "ack", ack))
    send()
    do(rest(lease_one(node, "reports") + "ack", Raftqueue_Outcome="taken"))
    send()
    do(rest("POST /queues/reports/receive"))
    send()
    do(rest(lease_one(node, "reports") + "reject?reason=no+data"))
    wait_until(lambda: do(rest("GET /queues/reports"))["dead"] == 0)
    send("ttl=1ms")
    wait_until(lambda: do(rest("GET /queues/reports"))["expired"] == 1)
    send("name=r-1")
    send("name=r-1&delay=30d")
    send()
    pending = lease_one(node, "reports")

    lookups = [rest(f"GET /queues/reports/messages/{each}/outcome") for each in ids]
    return [*lookups, rest("GET /queues/reports/messages:outcome?key=report-0"),
            rest(pending + "ack", {"result": "late"}), lookups[-1]]


def fill_long_jobs(node):
    """Creates jobs that have progress, are cancelled or are postponed. Returns the requests that reveal them."""
    do = node.do
    do(rest("PUT /queues/exports", {"keepOutcomes": "7d", "lease": "12h", "retryDelay": "0s"}))
    ids = do(rest("POST /queues/exports/messages:batch", ["running", "cancelled", "postponed", "failed", "removed"]))["ids"]
    running, cancelled, postponed, failed = [lease_one(node, "exports") for _ in range(4)]
    for done, delivery in enumerate((running, running, cancelled, postponed, failed)):
        do(rest(delivery + "progress", {"progress": {"done": done, "total": 10}}))
    do(rest(postponed + "release?delay=30d"))
    do(rest(failed + "nack?error=try+again"))
    for each in (ids[1], ids[4]):
        do(rest(f"POST /queues/exports/messages/{each}/cancel"))

    lookups = [rest(f"GET /queues/exports/messages/{each}/outcome") for each in ids]
    return [*lookups, rest(cancelled + "progress", {"progress": "refused"}), rest(cancelled + "release"), rest(running + "release"),
            rest(f"POST /queues/exports/messages/{ids[2]}/release"), rest("POST /queues/exports/lease?max=10"), *lookups]


def fill_alternating_queues(node):
    """Creates queues whose messages alternate in the log, which gives their file offsets. Returns the requests that read them."""
    names = [f"lane-{number}" for number in range(3)]
    for number in range(5):
        node.do(rest("POST /messages", {"sends": [{"queue": name, "payload": f"{name} {number}"} for name in names]}))
    return [rest(f"POST /queues/{name}/receive?max=10") for name in names]


def fill(node):
    """Creates every kind of state. Returns the requests that settle, or settled, its deliveries, and that continue its work."""
    do = node.do

    def send(name, payload, options=""):
        return do(rest(f"POST /queues/{name}/messages?{options}", payload))["id"]

    def lease(name, options=""):
        return lease_one(node, name, options)

    # Priorities and names, the gaps that they leave, and a named consumer
    do(rest("PUT /queues/jobs", {
        "maxMessages": 100, "maxBytes": 100000, "maxDeliveries": 5, "lease": "12h", "retryDelay": "1h", "maxRetryDelay": "2h",
        "deduplicationWindow": "7d", "maxLeased": 4, "maxMessageBytes": 1000}))
    for number, options in enumerate(["", "priority=9", "", "priority=9", "priority=8&name=held", "priority=7", "priority=5", ""]):
        send("jobs", {"id": f"J-{number + 1}"}, options)
    do(rest("POST /queues/jobs/receive?max=2"))
    held = lease("jobs", "consumer=mailer-1")
    do(rest(lease("jobs") + "nack?error=try+again"))
    send("jobs", {"id": "J-successor"}, "name=held")
    do(KEYED)

    # Messages that are replaced, kept, cancelled, released and due at a time
    send("reminders", "first", "name=r-17&delay=30d")
    send("reminders", "moved", "name=r-17&delay=300d&ttl=360d&priority=3")
    send("reminders", "ignored", "name=r-17&keepExisting=true")
    send("reminders", "cancelled", "name=r-18&delay=30d")
    do(rest("POST /queues/reminders/messages:cancel?name=r-18"))
    due = datetime.now(timezone.utc) + timedelta(days=FUTURE_DAYS + 100)
    send("reminders", "at a time", "at=" + due.strftime("%Y-%m-%dT%H:%M:%SZ"))
    do(rest(f"POST /queues/reminders/messages/{send('reminders', 'released', 'delay=30d')}/release"))

    # Dead letters: kept, edited, expired and moved
    do(rest("PUT /queues/orders", {"maxDeliveries": 1, "keepExpired": True}))
    edited = send("orders", {"id": "A-1", "cents": -1})
    send("orders", {"id": "A-2", "cents": 200})
    send("orders", {"id": "A-3", "cents": 300})
    do(rest(lease("orders") + "reject?reason=negative"))
    do(rest(lease("orders") + "reject?reason=no+such+customer"))
    do(rest(lease("orders") + "nack?error=timed+out"))
    do(rest(f"POST /queues/orders/dead/{edited}/requeue", {"id": "A-1", "cents": 100}))
    send("orders", {"id": "A-4", "cents": 400}, "ttl=1ms")
    send("orders", '{ "id": "A-5" }', "group=c42")
    send("orders", {"id": "A-6"}, "group=c42")
    wait_until(lambda: do(rest("GET /queues/orders"))["dead"] == 3)
    do(rest("PUT /queues/parcels-dead", {"paused": True, "timeToLive": "300d"}))
    do(rest("PUT /queues/parcels", {"deadLetterQueue": "parcels-dead"}))
    send("parcels", "undeliverable", "priority=4&name=p-1")
    do(rest(lease("parcels") + "reject?reason=no+address"))
    wait_until(lambda: do(rest("GET /queues/parcels"))["dead"] == 0)

    # Sends to several queues, an ack with sends, a session, and a rate limit whose credit is used up
    do(rest("POST /messages", {"sends": [
        {"queue": "mails", "payload": "shipped"},
        {"queue": "invoices", "payloadBase64": "AP8C", "contentType": "image/png", "priority": 1}]}))
    acked = rest(lease("mails") + "ack", {"sends": [{"queue": "invoices", "payload": "paid", "priority": 6, "name": "i-1"}]})
    do(acked)
    do(IN_SESSION)
    do(rest("PUT /queues/limited", {"rateLimit": "1/24h"}))
    do(rest("POST /queues/limited/messages:batch", [1, 2, 3]))
    do(rest("POST /queues/limited/receive"))

    # SQS: labels, retry IDs, first receive times, exact and instant leases, and FIFO queues
    do(sqs("CreateQueue", QueueName="events-dead"))
    redrive = {"deadLetterTargetArn": arn("events-dead"), "maxReceiveCount": 5}
    do(sqs("CreateQueue", QueueName="events", tags={"team": "shop"}, Attributes={
        "ReceiveMessageWaitTimeSeconds": "1", "MaximumMessageSize": "2048", "RedrivePolicy": json.dumps(redrive)}))
    do(sqs("SendMessage", "events", MessageBody="in flight"))
    handle = do(sqs("ReceiveMessage", "events"))["Messages"][0]["ReceiptHandle"]
    do(sqs("ChangeMessageVisibility", "events", ReceiptHandle=handle, VisibilityTimeout=40000))
    do(RETRIED)
    do(sqs("ReceiveMessage", "events", VisibilityTimeout=0))
    do(sqs("CreateQueue", QueueName="steps.fifo", Attributes={"FifoQueue": "true", "ContentBasedDeduplication": "true"}))
    do(DEDUPLICATED)
    do(sqs("SendMessage", "steps.fifo", MessageBody="a2", MessageGroupId="a"))
    do(sqs("SendMessage", "steps.fifo", MessageBody="b1", MessageGroupId="b"))
    do(sqs("SetQueueAttributes", "steps.fifo", Attributes={"DelaySeconds": "900"}))
    do(sqs("SendMessage", "steps.fifo", MessageBody="c1", MessageGroupId="c"))
    return [acked, rest(held + "ack"), sqs("DeleteMessage", "events", ReceiptHandle=handle),
            *fill_level_8(node), *fill_tenants(node), *fill_topics(node), *fill_outcomes(node),
            *fill_long_jobs(node), *fill_alternating_queues(node)]


def listings(queues):
    requests = [rest("GET /queues")]
    for name in queues:
        requests += [rest(f"GET /queues/{name}/messages?limit=100&payload=exact{state}") for state in ("", "&state=dead")]
    for name in ("events", "steps.fifo"):
        requests += [sqs("GetQueueAttributes", name, AttributeNames=["All"]), sqs("ListQueueTags", name)]
    return requests + [
        rest("GET /queues/reminders/messages:find?name=r-17"),
        rest("GET /queues/shared/tenants"), rest("GET /queues/news/subscriptions")]


def checks(queues, settlements):
    everything = {"MaxNumberOfMessages": 10, "AttributeNames": ["All"], "MessageAttributeNames": ["All"]}
    return listings(queues) + [
        rest("GET /queues/jobs/consumers"),
        KEYED, IN_SESSION, RETRIED, DEDUPLICATED,
        rest("POST /queues/limited/receive"),
        rest("POST /queues/jobs/messages", "x" * 1001),
        rest("POST /queues/reminders/messages?name=r-17&keepExisting=true", "ignored"),
        rest("POST /queues/reminders/messages:cancel?name=r-17"),
        rest("GET /queues/jobs/messages:find?name=held"),
        *[rest("POST /queues/jobs/lease") for _ in range(4)],
        *settlements,
        rest("POST /queues/jobs/lease"),
        rest("POST /queues/invoices/receive?max=10"),
        sqs("ReceiveMessage", "events", **everything),
        sqs("ReceiveMessage", "steps.fifo", **everything),
        rest("POST /queues/mails/messages", "new"),
        rest("GET /queues")]


def common(first, second):
    """Returns the fields that two responses share. The others depend on the time or on the address."""
    if isinstance(first, dict):
        unstable = UNSTABLE | {"reason"} if "redriven" in first else UNSTABLE  # a redrive's reason is free text
        return {name: common(value, second[name]) for name, value in first.items()
                if name not in unstable and (isinstance(value, (dict, list)) or value == second[name])}
    if isinstance(first, list):
        return [common(*pair) for pair in zip(first, second, strict=True)]
    assert first == second, (first, second)
    return first


def record(name, requests, directories, prepare=lambda node, days: None, options=()):
    """Asks two nodes, on different days, and writes what they agree on."""
    answers = []
    for directory, days in zip(directories, (0, 400)):
        with running(directory, days, options) as node:
            prepare(node, days)
            answers.append([node.ask(request) for request in requests])
    with open(f"{OUT}-{name}-responses.jsonl", "w") as out:
        for request, first, second in zip(requests, *answers):
            assert first[0] == second[0], (request, first, second)
            exchange = request | {"status": first[0], "response": common(first[1], second[1])}
            exchange.pop("ready", None)
            print(json.dumps(exchange, separators=",:"), file=out)


def archive(directory):
    with zipfile.ZipFile(f"{OUT}-{directory}.zip", "w", zipfile.ZIP_DEFLATED) as out:
        for file in sorted(Path(directory).rglob("*")):
            out.write(file, file.relative_to(directory))


def record_directories(prefix="", *options):
    """Records a directory with only a log, and a copy with a snapshot. Returns their queues and the requests that check them."""
    log, snapshot = prefix + "log", prefix + "snapshot"
    with running(log, FUTURE_DAYS, options) as node:
        settlements = fill(node)
        queues = [each["name"] for each in node.do(rest("GET /queues"))["queues"]]
    assert not list(Path(log).glob("*.snap"))
    shutil.copytree(log, snapshot)
    with running(snapshot, FUTURE_DAYS, options) as node:
        node.do(rest("POST /snapshot"))
        queue("backup", prefix + "all.backup", node.server)
    archive(log)
    archive(snapshot)
    copies = [shutil.copytree(directory, directory + "-copy") for directory in (log, snapshot)]
    record(prefix + "directory", checks(queues, settlements), copies, options=options)
    return queues, checks(queues, settlements)


def record_compacted(requests):
    """Records a copy of the snapshot's directory whose first segment is deleted, so that only compacted files have its bodies."""
    shutil.copytree("snapshot", "compacted")
    first = min(Path("compacted").glob("log-*.seg"))
    with running("compacted", FUTURE_DAYS) as node:
        for _ in range(first.stat().st_size // 1_000_000 + 2):
            node.do(rest("POST /queues/filler/messages", "x" * 1_000_000))
        node.do(rest("DELETE /queues/filler/messages"))

        def is_compacted():
            node.do(rest("POST /snapshot"))
            return not first.exists()

        wait_until(is_compacted)
        wait_until(lambda: any(Path("compacted").glob("*.offsets")))
    archive("compacted")
    record("compacted", requests, ["compacted", shutil.copytree("compacted", "compacted-copy")])


def record_running_redrive():
    """Stops a node during a redrive. Its snapshot has the first steps, and its log some more."""
    with running("redrive", FUTURE_DAYS) as node:
        def redriven():
            return node.do(rest("GET /queues/orders/redrives"))["redrives"][0]["redriven"]

        for first in (1, 101):
            kill_all(node, "orders", list(range(first, first + 100)), "broken")
        node.do(rest("PUT /queues/orders-v2", {}))
        node.do(rest("POST /queues/orders/redrives?all=true&to=orders-v2&rate=100"))
        wait_until(lambda: redriven() >= 20)
        node.do(rest("POST /snapshot"))
        in_snapshot = redriven()
        wait_until(lambda: redriven() > in_snapshot)
    archive("redrive")
    moved = queue("export", "redrive", days=FUTURE_DAYS).count(b'"orders-v2"')
    assert in_snapshot < moved < 180, f"the redrive was at {moved} of 200 when the node stopped: try again"


def record_cluster():
    """Records a killed cluster: node01 is intact, node02 has recorded damage, node03 is rejoining, and node04 is a standby."""
    nodes = {f"node0{number}": Node(free_port()) for number in (1, 2, 3, 4)}
    raft = {name: f"127.0.77.1:{free_port()}" for name in nodes}  # a copy may dial these addresses, at which no test listens
    members = ",".join(f"{name}={raft[name]}" for name in list(nodes)[:3])
    processes = {}

    def start(name):
        processes[name] = subprocess.Popen(java(0) + [
            f"-id={name}", f"-dir=cluster/{name}", f"-raddr={raft[name]}", f"-haddr=localhost:{nodes[name].port}",
            f"-members={members}", "-voters=3"], stdout=subprocess.DEVNULL)

    def kill(*names):
        for name in names:
            processes[name].kill()
        for name in names:
            processes[name].wait()

    try:
        for name in nodes:
            start(name)
        wait_until(lambda: all(node.is_ready() for node in nodes.values()))
        node = nodes["node02"]
        node.do(rest("POST /queues/mails/messages:batch", ["before", "the damaged message", "after"]))
        for _ in range(20):  # only a sealed segment is repaired
            node.do(rest("POST /queues/filler/messages", "x" * 1_000_000))
        node.do(rest("POST /snapshot"))
        node.do(rest("POST /queues/mails/messages:batch", ["in the log"]))

        kill("node03")
        Path("cluster/node03/raft-state").unlink()
        start("node03")
        wait_until(Path("cluster/node03/damaged-node.id").exists, interval=0.001)
        kill(*nodes)
        assert Path("cluster/node03/rejoin").exists(), "node03 had rejoined when it was killed: try again"

        segment = Path("cluster/node02/log-000000000001.seg")
        segment.write_bytes(segment.read_bytes().replace(b"the damaged", b"THE DAMAGED"))
        start("node02")
        wait_until(lambda: Path("cluster/node02/FORMAT").read_text() != Path("cluster/node01/FORMAT").read_text())
    finally:
        kill(*processes)
    archive("cluster")


with tempfile.TemporaryDirectory() as temporary:
    os.chdir(temporary)
    queues, requests = record_directories()
    shutil.copyfile("all.backup", OUT + ".backup")
    export = queue("export", "snapshot", "--settings", days=FUTURE_DAYS)
    Path(OUT + "-export.jsonl").write_bytes(export)
    Path(OUT + "-sqs.env").write_bytes(queue("token", "shop", "send,receive", "orders*", "--sqs"))
    shutil.copyfile("access.txt", OUT + "-access.txt")

    for restored in ("restored1", "restored2"):
        queue("restore", "all.backup", restored)
    record("backup", requests, ["restored1", "restored2"])
    record("import", listings(queues + ["orders.dead"]), ["imported1", "imported2"],
           lambda node, days: queue("import", "--settings", node.server, days=days, input=export))

    record_compacted(requests)
    record_directories("jgroups-raft-", "-engine=jgroups-raft")
    record_directories("own-stack-", f"-jgroups-stack={OUT}-stack.xml")
    record_running_redrive()
    record_cluster()
