# Publishes a record, consumes it and commits its offset, and keeps its connections until its input ends.
import os
import sys

from confluent_kafka import Consumer, Producer

server = os.environ["URL"].removeprefix("kafka://")
producer = Producer({"bootstrap.servers": server, "acks": "all"})
producer.produce(os.environ["TOPIC"], value="a")
producer.flush()
consumer = Consumer({"bootstrap.servers": server, "group.id": "kitchen", "auto.offset.reset": "earliest", "enable.auto.commit": False})
consumer.subscribe([os.environ["TOPIC"]])
while not (record := consumer.poll(1)) or record.error():
    pass
consumer.commit(record, asynchronous=False)
print("ready", flush=True)
sys.stdin.read()
consumer.close()
