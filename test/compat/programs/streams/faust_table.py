"""faust-streaming: an agent counts words in a table, whose changelog topic has every count.

usage: faust_table.py BOOTSTRAP
"""
import asyncio
import json
import sys
import uuid

import faust
from aiokafka import AIOKafkaConsumer

WORDS = ["ash", "birch", "cedar", "elm"]
ROUNDS = 25


async def main():
    name = "faust-" + uuid.uuid4().hex[:8]
    app = faust.App(name, broker=f"kafka://{sys.argv[1]}", topic_partitions=2, web_enabled=False)
    words = app.topic(f"{name}-words", key_type=str, value_type=str, internal=True)
    counts = app.Table("counts", default=int)
    counted = asyncio.Event()

    @app.agent(words)
    async def count(stream):
        async for word in stream:
            counts[word] += 1
            if sum(counts.values()) == len(WORDS) * ROUNDS:
                counted.set()

    await app.start()
    for word in WORDS * ROUNDS:
        await words.send(key=word, value=word)
    await counted.wait()
    logged = {word: [] for word in WORDS}
    async with AIOKafkaConsumer(
        f"{name}-counts-changelog", bootstrap_servers=sys.argv[1], auto_offset_reset="earliest"
    ) as changelog:
        for _ in WORDS * ROUNDS:
            record = await changelog.getone()
            logged[json.loads(record.key)].append(json.loads(record.value))
    assert logged == {word: list(range(1, ROUNDS + 1)) for word in WORDS}, logged
    await app.stop()


asyncio.run(asyncio.wait_for(main(), 240))
print(f"{len(WORDS) * ROUNDS} words counted in a table, every count in its changelog")
