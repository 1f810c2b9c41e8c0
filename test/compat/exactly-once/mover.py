"""confluent-kafka as a worker of movers.ts, which says what one does.

usage: mover.py BOOTSTRAP NAME NUMBER
"""
import itertools
import os
import sys
import threading
import time

from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition

bootstrap, name, number = sys.argv[1:]
common = {"bootstrap.servers": bootstrap, "reconnect.backoff.max.ms": 1000, "log_level": 2}


def start_again():
    """librdkafka waits for ever, whatever the timeout, for a group coordinator that has left the metadata (its issues 5456 and 5511)."""
    print("begins anew after send_offsets_to_transaction did not return", flush=True)
    os.execv(sys.executable, [sys.executable, *sys.argv])


def live(consumer):
    producer = Producer({**common, "transactional.id": f"{name}-{number}", "transaction.timeout.ms": 15000})
    producer.init_transactions(30)
    batch = []
    # What was read before a rebalance is read again, by whoever has its partition then.
    consumer.subscribe([name + "-in"], on_revoke=lambda *_: batch.clear(), on_lost=lambda *_: batch.clear())

    def write(is_aborted):
        producer.begin_transaction()
        for message in batch:
            producer.produce(name + "-out", key=message.value(), value="aborted" if is_aborted else message.value())
        producer.flush(30)

    for round in itertools.count(1):
        while (message := consumer.poll(0.02 if batch else 1)) is not None or not batch:
            if message is not None and message.error() is None:
                batch.append(message)
        if round % 5 == 0:
            write(True)
            producer.abort_transaction(30)
        write(False)
        ends = {message.partition(): message.offset() + 1 for message in batch}
        offsets = [TopicPartition(name + "-in", partition, end) for partition, end in ends.items()]
        watchdog = threading.Timer(12, start_again)
        watchdog.start()
        try:
            producer.send_offsets_to_transaction(offsets, consumer.consumer_group_metadata(), 10)
        finally:
            watchdog.cancel()
        time.sleep(0.2)
        producer.commit_transaction(30)
        batch.clear()


while True:
    member = Consumer({**common, "group.id": name, "auto.offset.reset": "earliest", "enable.auto.commit": False,
                       "isolation.level": "read_committed", "session.timeout.ms": 4000, "heartbeat.interval.ms": 500})
    try:
        live(member)
    except KafkaException as error:
        print("begins anew after", error, flush=True)
    member.close()
