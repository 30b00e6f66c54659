"""Sends numbered messages until stdin is closed, with boto3's default retries. See SqsClientsIT.

usage: producer.py ENDPOINT NAME QUEUE...
"""
import itertools
import sys
import threading
from concurrent.futures import ThreadPoolExecutor

import boto3
from botocore.exceptions import BotoCoreError, ClientError

endpoint, name, *queues = sys.argv[1:]
sqs = boto3.client("sqs", endpoint_url=endpoint)
stopping = threading.Event()


def report(line):
    sys.stdout.write(line + "\n")
    sys.stdout.flush()


def produce(queue, url, group):
    options = {"MessageGroupId": group} if queue.endswith(".fifo") else {}
    for number in itertools.count():
        if stopping.is_set():
            return
        try:
            sent = sqs.send_message(QueueUrl=url, MessageBody=f"{group} {number}", **options)
            report(f"sent {queue} {group} {number} {sent['MessageId']}")
        except (BotoCoreError, ClientError) as error:
            report(f"error: {error}")


urls = {queue: sqs.get_queue_url(QueueName=queue)["QueueUrl"] for queue in queues}
with ThreadPoolExecutor(2 * len(queues)) as pool:
    producers = [pool.submit(produce, queue, urls[queue], name + suffix) for queue in queues for suffix in "AB"]
    sys.stdin.read()
    stopping.set()
    for producer in producers:
        producer.result()
