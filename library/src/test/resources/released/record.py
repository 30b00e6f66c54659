#!/usr/bin/env python3
"""Records what a release stores, and how it answers requests about that data: record.py QUEUE.JAR COMMIT

Writes COMMIT-log.zip, -snapshot.zip, .backup, -export.jsonl, -access.txt, -sqs.env and -*-responses.jsonl beside this file.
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


class Node:
    def __init__(self, port):
        self.port = port
        self.server = f"--server=localhost:{port}"

    def ask(self, request):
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


def wait_until(condition):
    deadline = time.monotonic() + 120
    while not condition():
        assert time.monotonic() < deadline, "timed out"
        time.sleep(0.1)


@contextlib.contextmanager
def running(directory, days=0):
    node = Node(free_port())
    flags = ["-leader", "-id=node01", f"-dir={directory}", f"-raddr=localhost:{free_port()}", f"-haddr=localhost:{node.port}"]
    process = subprocess.Popen(java(days) + flags, stdout=subprocess.PIPE, start_new_session=True)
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


def fill(node):
    """Creates every kind of state. Returns the requests that settle, or settled, its deliveries."""
    do = node.do

    def send(name, payload, options=""):
        return do(rest(f"POST /queues/{name}/messages?{options}", payload))["id"]

    def lease(name, options=""):
        message = do(rest(f"POST /queues/{name}/lease?wait=20s&{options}"))["messages"][0]
        return f"POST /queues/{name}/deliveries/{message['receipt']}/"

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
    redrive = {"deadLetterTargetArn": "arn:aws:sqs:us-east-1:000000000000:events-dead", "maxReceiveCount": 5}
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
    return [acked, rest(held + "ack"), sqs("DeleteMessage", "events", ReceiptHandle=handle)]


def listings(queues):
    requests = [rest("GET /queues")]
    for name in queues:
        requests += [rest(f"GET /queues/{name}/messages?limit=100&payload=exact{state}") for state in ("", "&state=dead")]
    for name in ("events", "steps.fifo"):
        requests += [sqs("GetQueueAttributes", name, AttributeNames=["All"]), sqs("ListQueueTags", name)]
    return requests + [rest("GET /queues/reminders/messages:find?name=r-17")]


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
        return {name: common(value, second[name]) for name, value in first.items()
                if name not in UNSTABLE and (isinstance(value, (dict, list)) or value == second[name])}
    if isinstance(first, list):
        return [common(*pair) for pair in zip(first, second, strict=True)]
    assert first == second, (first, second)
    return first


def record(name, requests, directories, prepare=lambda node, days: None):
    """Asks two nodes, on different days, and writes what they agree on."""
    answers = []
    for directory, days in zip(directories, (0, 400)):
        with running(directory, days) as node:
            prepare(node, days)
            answers.append([node.ask(request) for request in requests])
    with open(f"{OUT}-{name}-responses.jsonl", "w") as out:
        for request, first, second in zip(requests, *answers):
            assert first[0] == second[0], (request, first, second)
            print(json.dumps(request | {"status": first[0], "response": common(first[1], second[1])}, separators=",:"), file=out)


def archive(directory):
    with zipfile.ZipFile(f"{OUT}-{directory}.zip", "w", zipfile.ZIP_DEFLATED) as out:
        for file in sorted(Path(directory).iterdir()):
            out.write(file, file.name)


with tempfile.TemporaryDirectory() as temporary:
    os.chdir(temporary)
    with running("log", FUTURE_DAYS) as node:
        settlements = fill(node)
        queues = [each["name"] for each in node.do(rest("GET /queues"))["queues"]]
    assert not list(Path("log").glob("*.snap"))
    shutil.copytree("log", "snapshot")
    with running("snapshot", FUTURE_DAYS) as node:
        node.do(rest("POST /snapshot"))
        queue("backup", "all.backup", node.server)
    shutil.copyfile("all.backup", OUT + ".backup")
    archive("log")
    archive("snapshot")
    export = queue("export", "snapshot", "--settings", days=FUTURE_DAYS)
    Path(OUT + "-export.jsonl").write_bytes(export)
    Path(OUT + "-sqs.env").write_bytes(queue("token", "shop", "send,receive", "orders*", "--sqs"))
    shutil.copyfile("access.txt", OUT + "-access.txt")

    record("directory", checks(queues, settlements), ["log", "snapshot"])
    for restored in ("restored1", "restored2"):
        queue("restore", "all.backup", restored)
    record("backup", checks(queues, settlements), ["restored1", "restored2"])
    record("import", listings(queues + ["orders.dead"]), ["imported1", "imported2"],
           lambda node, days: queue("import", "--settings", node.server, days=days, input=export))
