from contextlib import closing

import pytest
from confluent_kafka.admin import AdminClient
from kazoo.client import KazooClient
from kazoo.security import make_digest_acl

from streamkeeper import Containers, Security, StreamkeeperError


def brokers_in_metadata(settings):
    admin = AdminClient(settings.librdkafka)
    return admin.list_topics(timeout=30).brokers


def test_the_repr_of_security_omits_passwords():
    assert "secret" not in repr(Security(users={"shop": "secret"}))


@pytest.mark.kafka_cluster(brokers=2, first_broker_id=0)
def test_broker_ids_can_start_at_0(cluster):
    assert sorted(brokers_in_metadata(cluster.client_settings())) == [0, 1]
    cluster.broker(0).kill()
    assert {broker.id: broker.is_running for broker in cluster.brokers} == {0: False, 1: True}


@pytest.mark.kafka_cluster(containers=Containers(host="localhost", bind="127.0.0.1"))
def test_the_listener_for_containers_advertises_its_host(cluster):
    [broker] = brokers_in_metadata(cluster.client_settings(containers=True)).values()
    assert broker.host == "localhost"
    assert cluster.containers.bootstrap_servers == f"localhost:{broker.port}"


@pytest.mark.kafka_cluster(security=False, containers=False)
def test_the_address_for_containers_needs_the_option(cluster):
    with pytest.raises(StreamkeeperError, match="containers=True"):
        _ = cluster.containers


@pytest.mark.kafka_cluster(brokers=0, keep_protected_znodes=True)
def test_cleaning_can_keep_protected_znodes(kafka_cluster):
    with closing(KazooClient(kafka_cluster.zookeeper_connect)) as client:
        client.start()
        client.create("/open")
        client.create("/shop", acl=[make_digest_acl("shop", "secret", all=True)])
        client.stop()
    kafka_cluster.clean()
    assert kafka_cluster.znode("/").children() == ["shop", "zookeeper"]
