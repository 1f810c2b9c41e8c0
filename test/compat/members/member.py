"""A static member of a group of KIP-848 that subscribes by a pattern, and commits and prints what it reads.

usage: member.py BOOTSTRAP GROUP TOPIC
"""
import signal
import sys
import threading

from confluent_kafka import Consumer, KafkaException

bootstrap, group, topic = sys.argv[1:]
stopped = threading.Event()
signal.signal(signal.SIGTERM, lambda *_: stopped.set())
consumer = Consumer({"bootstrap.servers": bootstrap, "group.id": group, "group.protocol": "consumer",
                     "client.id": "confluent-kafka", "group.instance.id": "python",
                     "auto.offset.reset": "earliest", "enable.auto.commit": False})
consumer.subscribe([f"^{topic[:3]}.*"])
while not stopped.is_set():
    messages = [message for message in consumer.consume(500, 0.2) if message.error() is None]
    if not messages:
        continue
    try:
        consumer.commit(asynchronous=False)
    except KafkaException as error:
        print("not committed:", error)
    for message in messages:
        print("took", message.value().decode(), "-", flush=True)
consumer.close()
