"""An application that bills each order exactly once. It knows nothing of the test kit."""

import json
import os
import struct
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager
from threading import Event
from urllib.request import ProxyHandler, Request, build_opener

from confluent_kafka import Consumer, Producer

SCHEMA = json.dumps({"type": "object", "required": ["order", "cents"]})


def client_settings(address_variable):
    return {
        "bootstrap.servers": os.environ[address_variable],
        "security.protocol": "SASL_SSL",
        "sasl.mechanism": "SCRAM-SHA-256",
        "sasl.username": "billing",
        "sasl.password": os.environ["BILLING_PASSWORD"],
        "ssl.ca.location": os.environ["BILLING_CA"],
        "ssl.keystore.location": os.environ["BILLING_KEY_STORE"],
        "ssl.keystore.password": os.environ["BILLING_KEY_STORE_PASSWORD"],
    }


def register_schema():
    request = Request(
        f"{os.environ['BILLING_REGISTRY']}/subjects/bills-value/versions",
        json.dumps({"schemaType": "JSON", "schema": SCHEMA}).encode(),
        {"Content-Type": "application/json"},
    )
    with build_opener(ProxyHandler({})).open(request, timeout=30) as response:
        return json.load(response)["id"]


def write_bill(producer, message):
    order = json.loads(message.value())
    try:
        schema_id = register_schema()
    except OSError as error:
        producer.produce("postponed", message.value(), message.key(), headers={"reason": str(error)})
        return
    bill = json.dumps({"order": order["id"], "cents": 50 * order["apples"]})
    producer.produce("bills", bill, struct.pack(">q", order["id"]), headers={"schema": str(schema_id)})


def bill_orders(stopping):
    producer = Producer(client_settings("BILLING_PRODUCER_SERVERS") | {"transactional.id": "billing"})
    producer.init_transactions(30)
    group = {"group.id": "billing", "enable.auto.commit": False}
    with closing(Consumer(client_settings("BILLING_CONSUMER_SERVERS") | group)) as consumer:
        consumer.subscribe(["orders"])
        while not stopping.is_set():
            if (message := consumer.poll(0.1)) is None:
                continue
            if message.error():
                raise RuntimeError(message.error())
            producer.begin_transaction()
            write_bill(producer, message)
            positions = consumer.position(consumer.assignment())
            producer.send_offsets_to_transaction(positions, consumer.consumer_group_metadata(), 30)
            producer.commit_transaction(30)


@contextmanager
def running():
    stopping = Event()
    with ThreadPoolExecutor() as pool:
        worker = pool.submit(bill_orders, stopping)
        try:
            yield
        finally:
            stopping.set()
            worker.result()
