// Publishes a record, consumes it and commits its offset, and keeps its connections until its input ends.
import { Kafka, logLevel } from "kafkajs";

const kafka = new Kafka({ brokers: [process.env.URL.replace("kafka://", "")], logLevel: logLevel.ERROR });
const producer = kafka.producer();
await producer.connect();
await producer.send({ topic: process.env.TOPIC, acks: -1, messages: [{ value: "a" }] });
const consumer = kafka.consumer({ groupId: "kitchen" });
await consumer.connect();
await consumer.subscribe({ topics: [process.env.TOPIC], fromBeginning: true });
await new Promise((taken) => consumer.run({ autoCommit: false, eachMessage: async ({ topic, partition, message }) => {
  await consumer.commitOffsets([{ topic, partition, offset: String(Number(message.offset) + 1) }]);
  taken();
} }));
console.log("ready");
process.stdin.resume();
process.stdin.on("end", async () => {
  await consumer.disconnect();
  await producer.disconnect();
});
