"""pykafka: consumers balanced by the broker and by ZooKeeper go on where the one before has committed.

usage: balanced.py BOOTSTRAP CONNECT
"""
import sys
import uuid

from pykafka import KafkaClient
from pykafka.common import OffsetType

VALUES = [b"%d" % number for number in range(200)]
name = b"pykafka-" + uuid.uuid4().hex[:8].encode()
client = KafkaClient(hosts=sys.argv[1], broker_version="1.0.0", offsets_channel_socket_timeout_ms=60_000)
topic = client.topics[name]
with topic.get_producer(required_acks=-1, linger_ms=50, max_retries=100, pending_timeout_ms=60_000) as producer:
    for value in VALUES:
        producer.produce(value)

for kind, options in {
    b"broker": {"managed": True},
    b"zookeeper": {"zookeeper_hosts": sys.argv[2], "zookeeper_connection_timeout_ms": 30_000},
}.items():
    read = []
    for _ in range(2):
        consumer = topic.get_balanced_consumer(
            name + b"-" + kind, auto_offset_reset=OffsetType.EARLIEST, consumer_timeout_ms=120_000, **options
        )
        read += [consumer.consume().value for _ in range(len(VALUES) // 2)]
        consumer.commit_offsets()
        consumer.stop()
    assert sorted(read) == sorted(VALUES), f"{kind}: {read}"
print(f"{len(VALUES)} records read by two members in turns, balanced by the broker and by ZooKeeper")
