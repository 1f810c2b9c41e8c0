"""confluent-kafka makes the attempts of standard input (clients.ts), and prints a line for each."""
import json
import sys
import time

from confluent_kafka import Consumer, Producer, TopicPartition

SETTINGS = {
    "bootstrap.servers": "address",
    "security.protocol": "protocol",
    "sasl.mechanism": "mechanism",
    "sasl.username": "username",
    "sasl.password": "password",
    "ssl.ca.location": "ca",
    "ssl.key.location": "identity",
    "ssl.certificate.location": "identity",
}


def outcome(attempt):
    config = {key: attempt[name] for key, name in SETTINGS.items() if name in attempt}
    if "token" in attempt:
        config["oauth_cb"] = lambda _: (attempt["token"], time.time() + 3600)
    errors, offsets = [], []
    producer = Producer({**config, "error_cb": errors.append})
    producer.produce(
        "logins",
        attempt["id"],
        on_delivery=lambda error, record: errors.append(error) if error else offsets.append(record.offset()),
    )
    deadline = time.monotonic() + attempt["limitMs"] / 1000
    while not errors and not offsets and time.monotonic() < deadline:
        producer.poll(0.02)
    if not offsets:
        text = f"{errors[0].name()}: {errors[0].str()}" if errors else "no error in time"
        producer.purge()
        return text
    consumer = Consumer({**config, "group.id": attempt["id"], "enable.auto.commit": False, "fetch.wait.max.ms": 50})
    consumer.assign([TopicPartition("logins", 0, offsets[0])])
    read = consumer.poll(60).value().decode()
    consumer.close()
    return "served" if read == attempt["id"] else f"read {read}"


def is_early(text):
    """librdkafka has other words for a handshake that fails within its very first call of OpenSSL. That happens with
    either broker when the client's thread loses the processor there, and the broker answers meanwhile."""
    return "in state SSL_HANDSHAKE" in text and "SSL handshake failed" not in text


for each in json.load(sys.stdin):
    for _ in range(30):
        began = time.monotonic()
        seen = outcome(each)
        if not is_early(seen):
            break
    print(json.dumps({"id": each["id"], "text": seen, "ms": round((time.monotonic() - began) * 1000)}))
