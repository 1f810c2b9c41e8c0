"""aiozk: a transaction, a counter that two sessions raise under a lock, a watch on an ephemeral node.

usage: aiozk_recipes.py BOOTSTRAP CONNECT
"""
import asyncio
import sys
import uuid

from aiozk import WatchEvent, ZKClient

ROUNDS = 10
root = "/aiozk-" + uuid.uuid4().hex[:8]


async def count(client):
    for _ in range(ROUNDS):
        async with client.recipes.Lock(f"{root}/lock"):
            value = int(await client.get_data(root))
            await client.set_data(root, str(value + 1), force=True)


async def main():
    first, second = clients = [ZKClient(sys.argv[2], session_timeout=30, read_timeout=30) for _ in range(2)]
    for client in clients:
        await client.start()
    async with first.begin_transaction() as transaction:
        transaction.create(root, data="0")
        transaction.create(f"{root}/lock")
        transaction.create(f"{root}/alive", ephemeral=True)

    await asyncio.gather(count(first), count(second))
    assert int(await second.get_data(root)) == 2 * ROUNDS

    gone = second.wait_for_events([WatchEvent.DELETED], f"{root}/alive")
    assert await second.exists(f"{root}/alive", watch=True)
    await first.close()
    await gone
    assert await second.get_children(root) == ["lock"]
    await second.close()


asyncio.run(asyncio.wait_for(main(), 240))
print(f"a transaction, {2 * ROUNDS} increments under a lock, a watch on a session's end")
