# Sends, receives and deletes a message, and keeps its connections until its input ends.
import os
import sys

import boto3

sqs = boto3.client("sqs", endpoint_url=os.environ["URL"], region_name="us-east-1",
                   aws_access_key_id="outboxtest", aws_secret_access_key="outboxtest")
queue = sqs.create_queue(QueueName=os.environ["TOPIC"])["QueueUrl"]
sqs.send_message(QueueUrl=queue, MessageBody="a", MessageAttributes={"event-id": {"DataType": "String", "StringValue": "e1"}})
for message in sqs.receive_message(QueueUrl=queue, WaitTimeSeconds=20, MessageAttributeNames=["All"])["Messages"]:
    sqs.delete_message(QueueUrl=queue, ReceiptHandle=message["ReceiptHandle"])
print("ready", flush=True)
sys.stdin.read()
