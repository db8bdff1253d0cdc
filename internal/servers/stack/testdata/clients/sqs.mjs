// Sends, receives and deletes a message, and keeps its connections until its input ends.
import { CreateQueueCommand, DeleteMessageCommand, ReceiveMessageCommand, SendMessageCommand, SQSClient } from "@aws-sdk/client-sqs";

const sqs = new SQSClient({ endpoint: process.env.URL, region: "us-east-1", credentials: { accessKeyId: "outboxtest", secretAccessKey: "outboxtest" } });
const { QueueUrl } = await sqs.send(new CreateQueueCommand({ QueueName: process.env.TOPIC }));
await sqs.send(new SendMessageCommand({ QueueUrl, MessageBody: "a", MessageAttributes: { "event-id": { DataType: "String", StringValue: "e1" } } }));
const { Messages } = await sqs.send(new ReceiveMessageCommand({ QueueUrl, WaitTimeSeconds: 20, MessageAttributeNames: ["All"] }));
for (const { ReceiptHandle } of Messages) {
  await sqs.send(new DeleteMessageCommand({ QueueUrl, ReceiptHandle }));
}
console.log("ready");
process.stdin.resume();
process.stdin.on("end", () => sqs.destroy());
