from confluent_kafka import Consumer, Producer


def test_a_group_reads_an_order(streamkeeper):
    servers = {"bootstrap.servers": streamkeeper["bootstrapServers"]}
    producer = Producer(servers)
    producer.produce("orders", "two apples")
    assert producer.flush(30) == 0

    consumer = Consumer({**servers, "group.id": "billing", "auto.offset.reset": "earliest"})
    try:
        consumer.subscribe(["orders"])
        assert [record.value() for record in consumer.consume(1, timeout=30)] == [b"two apples"]
    finally:
        consumer.close()
