"""Quix Streams: sums in tumbling windows of the records' own time, with state in the working directory.

usage: quix_windows.py BOOTSTRAP
"""
import sys
import time
import uuid

from quixstreams import Application

WINDOWS = 10
name = "quix-" + uuid.uuid4().hex[:8]
app = Application(broker_address=sys.argv[1], consumer_group=name, auto_offset_reset="earliest", loglevel="ERROR")
topic = app.topic(name)
start_ms = int(time.time()) * 1000
with app.get_producer() as producer:
    # Ten a window, and one more that closes the last.
    for number in range(WINDOWS * 10 + 1):
        producer.produce(topic.name, key="sensor", value=str(number), timestamp=start_ms + number * 100)

app.dataframe(topic).tumbling_window(duration_ms=1000).sum().final()
sums = [window["value"] for window in app.run(count=WINDOWS, timeout=120)]
assert sums == [sum(range(index * 10, index * 10 + 10)) for index in range(WINDOWS)], sums
print(f"{WINDOWS} windows closed, each with its sum")
