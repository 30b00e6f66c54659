"""Runs a Celery worker, or sends numbered tasks of one group until stdin is closed. See SqsClientsIT.

usage: celery_tasks.py ENDPOINT QUEUE work|send
"""
import itertools
import os
import select
import sys

from botocore.exceptions import BotoCoreError, ClientError
from celery import Celery

endpoint, queue, role = sys.argv[1:]
app = Celery("tasks", broker=endpoint.replace("http://", "sqs://"))
app.conf.broker_transport_options = {"region": "us-east-1", "is_secure": False}
app.conf.task_default_queue = queue


def report(line):
    os.write(1, f"{line}\n".encode())  # a worker redirects sys.stdout to its log


@app.task(name="record")
def record(number):
    report(f"received {queue} g {number} -")


def send(number):
    while True:
        try:
            return record.apply_async((number,), MessageGroupId="g", MessageDeduplicationId=str(number))
        except (BotoCoreError, ClientError) as error:
            report(f"error: {error}")


if role == "work":
    app.worker_main(["--quiet", "worker", "--concurrency=1", "--pool=solo", "--without-mingle", "--without-gossip"])
else:
    for number in itertools.count():
        send(number)
        report(f"sent {queue} g {number} -")
        if select.select([sys.stdin], [], [], 0)[0]:
            break
