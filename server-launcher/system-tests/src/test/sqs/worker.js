// Sends numbered messages until stdin is closed, and consumes until the queues are empty. See SqsClientsIT.
// usage: worker.js ENDPOINT NAME QUEUE...
import { setTimeout as sleep } from "node:timers/promises";
import { GetQueueAttributesCommand, GetQueueUrlCommand, SendMessageCommand, SQSClient } from "@aws-sdk/client-sqs";
import { Consumer } from "sqs-consumer";

const [endpoint, name, ...queues] = process.argv.slice(2);
const sqs = new SQSClient({ endpoint });
let stopping = false;
process.stdin.on("end", () => (stopping = true)).resume();

async function produce(queue, QueueUrl, group) {
  const MessageGroupId = queue.endsWith(".fifo") ? group : undefined;
  for (let number = 0; !stopping; number++) {
    try {
      const sent = await sqs.send(new SendMessageCommand({ QueueUrl, MessageGroupId, MessageBody: `${group} ${number}` }));
      console.log("sent", queue, group, String(number), sent.MessageId);
    } catch (error) {
      console.log("error:", error.message);
    }
  }
}

async function isEmpty(QueueUrl) {
  const AttributeNames = ["ApproximateNumberOfMessages", "ApproximateNumberOfMessagesNotVisible"];
  const { Attributes } = await sqs.send(new GetQueueAttributesCommand({ QueueUrl, AttributeNames }));
  return AttributeNames.every((attribute) => Attributes[attribute] === "0");
}

async function serve(queue) {
  const { QueueUrl } = await sqs.send(new GetQueueUrlCommand({ QueueName: queue }));
  const consumer = Consumer.create({
    sqs,
    queueUrl: QueueUrl,
    batchSize: 10,
    suppressFifoWarning: true,
    handleMessageBatch: async (messages) => {
      messages.forEach((message) => console.log("received", queue, message.Body, message.MessageId));
      return messages;
    },
  });
  consumer.on("error", (error) => console.log("error:", error.message));
  consumer.start();
  await Promise.all(["A", "B"].map((suffix) => produce(queue, QueueUrl, name + suffix)));
  while (!(await isEmpty(QueueUrl))) {
    await sleep(100);
  }
  consumer.stop({ abort: true });
}

await Promise.all(queues.map(serve));
