"""librdkafka's producer and consumer. traffic.ts describes the input and output."""

import os
import sys
from threading import Thread

from confluent_kafka import Consumer, Producer

NAME = "librdkafka"
VARIABLES = {
    "bootstrap.servers": "BROKERS",
    "socket.timeout.ms": "TIMEOUT_MS",
    "ssl.ca.location": "CA_FILE",
    "ssl.certificate.location": "KEY_FILE",
    "ssl.key.location": "KEY_FILE",
    "sasl.username": "SASL_USER",
    "sasl.password": "SASL_PASSWORD",
}

settings = {key: os.environ[name] for key, name in VARIABLES.items() if name in os.environ}
if "KEY_FILE" in os.environ:
    settings["security.protocol"] = "SSL"
if "SASL_USER" in os.environ:
    settings |= {"security.protocol": "SASL_SSL", "sasl.mechanism": "SCRAM-SHA-512"}


def report(kind, error, message):
    text = f"failed {error.name()}" if error else f"{kind} {message.partition()} {message.value().decode()}"
    # One write, so that the lines of two threads do not mix.
    os.write(1, f"{NAME} {text}\n".encode())


def consume():
    consumer = Consumer(settings | {"group.id": NAME, "auto.offset.reset": "earliest"})
    consumer.subscribe([NAME])
    while True:
        if (message := consumer.poll(1)) is not None:
            report("read", message.error(), message)


def report_deliveries():
    while True:
        producer.poll(1)


producer = Producer(settings)
for task in (consume, report_deliveries):
    Thread(target=task, daemon=True).start()
for line in sys.stdin:
    for partition in range(3):
        producer.produce(
            NAME, line.strip(), partition=partition, on_delivery=lambda *result: report("acknowledged", *result)
        )
