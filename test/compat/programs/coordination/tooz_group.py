"""tooz: what a member has, its place in a group, a lock and the leadership, ends with its session.

usage: tooz_group.py BOOTSTRAP CONNECT
"""
import sys
import uuid

from tooz import coordination

group = b"tooz-" + uuid.uuid4().hex[:8].encode()
first, second = members = [
    coordination.get_coordinator(f"zookeeper://{sys.argv[2]}?timeout=30", name) for name in (b"first", b"second")
]
for member in members:
    member.start()
first.create_group(group).get()
elected = []
for member in members:
    member.join_group(group).get()
assert second.get_members(group).get() == {b"first", b"second"}
for member in members:
    member.watch_elected_as_leader(group, lambda event: elected.append(event.member_id))
    member.run_watchers()
assert elected == [b"first"], elected
assert first.get_lock(group).acquire(blocking=False)
lock = second.get_lock(group)
assert not lock.acquire(blocking=False)

first.stop()
assert lock.acquire(blocking=120)
assert b"first" not in second.get_members(group).get()
second.run_watchers()
assert elected == [b"first", b"second"], elected
second.stop()
print("a group of two; lock and leadership passed on when the first had gone")
