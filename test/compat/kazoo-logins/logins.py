"""Tries ways into ZooKeeper servers, and prints how each ends. The argument: a JSON list of options of KazooClient."""
import json
import logging
import sys
import time

from kazoo.client import KazooClient
from kazoo.security import CREATOR_ALL_ACL

logging.disable(logging.CRITICAL)


def attempt(options):
    client = KazooClient(timeout=30, connection_retry={"max_tries": 1, "delay": 0}, **options)
    try:
        connected = client.start_async()
        # Who has given up ends its thread, and tells nobody.
        while not connected.wait(0.01) and not client._connection.connection_stopped.is_set():
            pass
        if options.get("sasl_options"):
            # It counts as connected before it has logged in, and would queue what is asked of it for ever.
            client._connection.connection_stopped.wait(1)
        client.exists("/")
        try:
            acl, _ = client.get_acls(client.create("/k", acl=CREATOR_ALL_ACL, sequence=True))
        except Exception as error:
            return "connected, " + type(error).__name__
        return " ".join(sorted(entry.id.scheme + ":" + entry.id.id for entry in acl))
    except Exception as error:
        return type(error).__name__
    finally:
        client.stop()
        client.close()


for options in json.loads(sys.argv[1]):
    start = time.monotonic()
    outcome = attempt(options)
    print("OUTCOME", outcome, round((time.monotonic() - start) * 1000), sep="\t", flush=True)
