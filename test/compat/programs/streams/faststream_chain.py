"""FastStream: one subscriber publishes its results, another receives them.

usage: faststream_chain.py BOOTSTRAP
"""
import asyncio
import sys
import uuid

from faststream.kafka import KafkaBroker

COUNT = 50


async def main():
    name = "faststream-" + uuid.uuid4().hex[:8]
    numbers, squares = f"{name}-numbers", f"{name}-squares"
    broker = KafkaBroker(sys.argv[1], logger=None)
    member = {"auto_offset_reset": "earliest", "session_timeout_ms": 30_000}
    results = asyncio.Queue()

    @broker.subscriber(numbers, group_id=numbers, **member)
    @broker.publisher(squares)
    async def square(number: int):
        return number * number

    @broker.subscriber(squares, group_id=squares, **member)
    async def collect(result: int):
        await results.put(result)

    async with broker:
        await broker.start()
        for number in range(COUNT):
            await broker.publish(number, numbers)
        seen = [await results.get() for _ in range(COUNT)]
    assert seen == [number * number for number in range(COUNT)], seen


asyncio.run(asyncio.wait_for(main(), 240))
print(f"{COUNT} messages through two subscribers, in order")
