"""Kafka and ZooKeeper clusters for tests, with reset, fault injection and virtual time."""

from ._api import Duration, StreamkeeperError
from ._client_settings import ClientSettings
from ._cluster import Broker, Cluster, SchemaRegistry, ZooKeeper, start_cluster
from ._containers import ContainerAddresses, Containers
from ._faults import Fault, Faults
from ._group import Group
from ._security import Acl, CertificateFiles, Security
from ._topic import Record, Topic
from ._znode import Znode

__all__ = [
    "Acl",
    "Broker",
    "CertificateFiles",
    "ClientSettings",
    "Cluster",
    "ContainerAddresses",
    "Containers",
    "Duration",
    "Fault",
    "Faults",
    "Group",
    "Record",
    "SchemaRegistry",
    "Security",
    "StreamkeeperError",
    "Topic",
    "Znode",
    "ZooKeeper",
    "start_cluster",
]
