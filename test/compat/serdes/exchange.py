"""Confluent's serializers write records to a topic, or its deserializers read those of another and compare them."""
import sys
from pathlib import Path

from confluent_kafka import Consumer, Producer, TopicPartition
from confluent_kafka.schema_registry import Schema, SchemaReference, SchemaRegistryClient
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext

action, bootstrap, topic, url, schemas, compiled = sys.argv[1:]
sys.path.insert(0, compiled)
from order_pb2 import SENT, Order, Parcel

registry = SchemaRegistryClient({'url': url})
BY_TOPIC = {'subject.name.strategy': lambda context, _: f'{context.topic}-value'}
NOTE = 'Grüße 😀'
SEAL = b'\x00\xff'


def with_money(kind, ending, name):
    subject = f'money.{ending}'
    registry.register_schema(subject, Schema(Path(schemas, subject).read_text(), kind))
    return Schema(Path(schemas, f'order.{ending}').read_text(), kind, [SchemaReference(name, subject, 1)])


def avro(subject, schema, value):
    return subject, value, AvroSerializer(registry, schema, conf=BY_TOPIC), AvroDeserializer(registry, conf=BY_TOPIC)


def protobuf(value):
    serializer = ProtobufSerializer(type(value), registry, {'auto.register.schemas': False, **BY_TOPIC})
    return 'PROTOBUF', value, serializer, ProtobufDeserializer(type(value), BY_TOPIC)


order = Order(
    order_id=2**64 - 1, count=-1, paid=False, seal=SEAL, state=SENT, prices=[{'currency': 'EUR', 'cents': -2**63}],
    stock={-5: 'a'}, cash={}, at={'seconds': 1_700_000_000, 'nanos': 5}, note={'value': NOTE}, shares=[0.1, float('inf')])
order.more.update({'a': [1, None]})
json_schema = with_money('JSON', 'jsonschema', 'money.json')
cases = {
    'avro': avro('AVRO', with_money('AVRO', 'avsc', 'common.Money'), {
        'id': -2**63, 'count': -2**31, 'paid': True, 'weight': 1.5, 'share': 0.1, 'note': NOTE, 'seal': SEAL, 'state': 'SENT',
        'prices': [{'currency': b'EUR', 'cents': 2**53 + 1}], 'stock': {'a': 1}, 'pay': {'number': '42'},
        'before': {
            'id': 7, 'count': 0, 'paid': False, 'weight': 0, 'share': 0, 'note': None, 'seal': b'', 'state': 'OPEN',
            'prices': [], 'stock': {}, 'pay': {'currency': b'EUR', 'cents': -1}, 'before': None}}),
    'asbytes': avro('asbytes', '"bytes"', SEAL),
    'protobuf': protobuf(order),
    'second': protobuf(Parcel(label={'text': 'x'})),
    'nested': protobuf(Parcel.Stop(place=-2)),
    'json': (
        'JSON', {'note': NOTE, 'price': {'cents': 5}}, JSONSerializer(json_schema, registry, conf=BY_TOPIC),
        JSONDeserializer(None, schema_registry_client=registry, conf=BY_TOPIC)),
}

if action == 'write':
    producer = Producer({'bootstrap.servers': bootstrap})
    for name, (subject, value, serialize, _) in cases.items():
        producer.produce(topic, serialize(value, SerializationContext(subject, MessageField.VALUE)), name, 0)
    assert producer.flush(30) == 0
else:
    consumer = Consumer({'bootstrap.servers': bootstrap, 'group.id': topic})
    consumer.assign([TopicPartition(topic, 0, 0)])
    while cases:
        record = consumer.poll(30)
        subject, value, _, deserialize = cases.pop(record.key().decode())
        read = deserialize(record.value(), SerializationContext(subject, MessageField.VALUE))
        assert read == value, (read, value)
    consumer.close()
