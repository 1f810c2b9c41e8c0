"""Starts Streamkeeper once per pytest session. The `streamkeeper` command must be on PATH."""

import json
import shutil
import subprocess
from concurrent.futures import ThreadPoolExecutor, wait

import pytest

FLAGS = [
    *("--json", "--stop-on-stdin-close", "--memory", "--no-console", "--no-metrics"),
    *("--kafka-port", "0", "--zookeeper-port", "0", "--schema-registry-port", "0"),
]
TIMEOUT_SECONDS = 60


@pytest.fixture(scope="session")
def streamkeeper(tmp_path_factory):
    """The ready line, with bootstrapServers, zookeeperConnect and schemaRegistryUrl."""
    command = shutil.which("streamkeeper")  # On Windows, this finds streamkeeper.cmd.
    if command is None:
        pytest.fail("Streamkeeper did not start: the streamkeeper command is not on PATH", pytrace=False)
    log = tmp_path_factory.mktemp("streamkeeper") / "servers.log"
    with log.open("wb") as stderr:
        process = subprocess.Popen(
            [command, "start", *FLAGS], stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=stderr
        )
    try:
        # Windows cannot read a pipe with a timeout, so a thread reads it.
        reader = ThreadPoolExecutor(1)
        reading = reader.submit(process.stdout.readline)
        reader.shutdown(wait=False)
        is_done = wait([reading], TIMEOUT_SECONDS).done
        line = reading.result().decode() if is_done else f"no ready line in {TIMEOUT_SECONDS} s"
        if '"bootstrapServers":' not in line:
            pytest.fail(f"Streamkeeper did not start: {line}\n{log.read_text('utf-8')}", pytrace=False)
        yield json.loads(line)
    finally:
        process.stdin.close()
        try:
            process.wait(TIMEOUT_SECONDS)
            process.stdout.close()
        finally:
            process.kill()
