"""The producers of librdkafka and aiokafka. producer-process.ts describes the input and output.

usage: producer.py CLIENT BOOTSTRAP TOPIC CODEC
"""

import asyncio
import sys

client, servers, topic, codec = sys.argv[1:]


def run_librdkafka():
    from confluent_kafka import Producer

    def report(error, message):
        if error is not None:
            print(message.value().decode(), error.name())

    producer = Producer(
        {"bootstrap.servers": servers, "compression.type": codec, "enable.idempotence": True, "linger.ms": 100}
    )
    for line in sys.stdin:
        for value in line.split():
            producer.produce(topic, value, on_delivery=report)
        producer.flush()
        print("done", flush=True)


async def run_aiokafka():
    from aiokafka import AIOKafkaProducer

    async with AIOKafkaProducer(
        bootstrap_servers=servers,
        compression_type=None if codec == "none" else codec,
        enable_idempotence=True,
        max_batch_size=500_000,
    ) as producer:
        while line := await asyncio.to_thread(sys.stdin.readline):
            values = line.split()
            sends = (producer.send_and_wait(topic, value.encode()) for value in values)
            for value, result in zip(values, await asyncio.gather(*sends, return_exceptions=True)):
                if isinstance(result, BaseException):
                    print(value, type(result).__name__)
            print("done", flush=True)


if client == "aiokafka":
    asyncio.run(run_aiokafka())
else:
    run_librdkafka()
