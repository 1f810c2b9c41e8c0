import os
from collections.abc import Mapping, Sequence
from datetime import datetime, timezone
from typing import Any

from ._api import Config, Duration, Resource, StreamkeeperError, encode_duration, encode_options
from ._client_settings import ClientSettings
from ._containers import ContainerAddresses, Containers
from ._faults import Faults
from ._group import Group
from ._process import connect
from ._security import Acl, CertificateFiles, Mechanism, Security, decode_acl, encode_security
from ._topic import Topic
from ._znode import Znode

__tracebackhide__ = True


class Server:
    def __init__(self, servers: Resource, id: int) -> None:
        self.id = id
        self._api = servers / id

    @property
    def address(self) -> str:
        return str(self._api.get()["address"])

    @property
    def is_running(self) -> bool:
        return bool(self._api.get()["isRunning"])

    def start(self) -> None:
        self._api.post("start")

    def stop(self) -> None:
        self._api.post("stop")

    def restart(self) -> None:
        self._api.post("restart")

    def pause(self) -> None:
        """Suspends the server, like SIGSTOP. The others notice after their timeouts."""
        self._api.post("pause")

    def resume(self) -> None:
        self._api.post("resume")

    def isolate(self) -> None:
        """Cuts the server off from the other servers. Clients still reach it."""
        self._api.post("isolate")

    def heal(self) -> None:
        self._api.post("heal")


class Broker(Server):
    @property
    def is_controller(self) -> bool:
        return bool(self._api.get()["isController"])

    def kill(self, *, noticed: bool | None = None) -> None:
        """With `noticed=False`, the cluster detects the crash only after the session timeout."""
        self._api.post("kill", noticed=noticed)


class ZooKeeper(Server):
    @property
    def is_leader(self) -> bool:
        return bool(self._api.get()["isLeader"])

    def kill(self) -> None:
        self._api.post("kill")


class SchemaRegistry:
    """While it is stopped, the registry keeps its URL and its schemas."""

    def __init__(self, api: Resource) -> None:
        self._api = api

    @property
    def is_running(self) -> bool:
        return bool(self._api.get()["isRunning"])

    def start(self) -> None:
        self._api.post("start")

    def stop(self) -> None:
        """Lasts until `start`, or until the cluster is cleaned or reset."""
        self._api.post("stop")


class Cluster:
    """A running cluster, from `start_cluster` or a fixture of the pytest plugin."""

    def __init__(self, clusters: Resource, description: Mapping[str, Any]) -> None:
        self._api: Resource = clusters / description["id"]
        self.bootstrap_servers: str = description["bootstrapServers"]
        self.zookeeper_connect: str = description["zookeeperConnect"]
        self.schema_registry_url: str = description["schemaRegistryUrl"]
        self.console_url: str | None = description["consoleUrl"]
        self.brokers = [self.broker(each["id"]) for each in description["brokers"]]
        self.zookeepers = [self.zookeeper(each["id"]) for each in description["zookeepers"]]
        self.schema_registry = SchemaRegistry(self._api / "schema-registry")
        self.faults = Faults(self._api / "faults")
        self.is_closed = False
        self._containers: Mapping[str, Any] | None = description["containers"]

    def __repr__(self) -> str:
        return f"<Cluster {self.bootstrap_servers or self.zookeeper_connect}>"

    def __enter__(self) -> "Cluster":
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()

    @property
    def containers(self) -> ContainerAddresses:
        if self._containers is None:
            raise StreamkeeperError("Containers cannot reach this cluster. Start it with containers=True.")
        return ContainerAddresses(
            bootstrap_servers=self._containers["bootstrapServers"],
            zookeeper_connect=self._containers["zookeeperConnect"],
            schema_registry_url=self._containers["schemaRegistryUrl"],
        )

    def client_settings(
        self, user: str | None = None, *, mechanism: Mechanism | None = None, containers: bool | None = None
    ) -> ClientSettings:
        """The default user is the first besides `admin`. `containers` selects the address for containers."""
        settings = self._api.post("client-settings", user=user, mechanism=mechanism, containers=containers)
        return ClientSettings(settings)

    def write_certificates(
        self, directory: str | os.PathLike[str], *, user: str | None = None, password: str | None = None
    ) -> CertificateFiles:
        """Writes the CA's certificate, and a user's certificate and key. The default password is changeit."""
        path = os.path.abspath(directory)
        files = self._api.post("write-certificates", directory=path, user=user, password=password)
        return CertificateFiles(
            **{name: files[name] for name in ("ca", "certificate", "key", "password")},
            trust_store=files["trustStore"],
            key_store=files["keyStore"],
        )

    def acls(self) -> list[Acl]:
        return [decode_acl(each) for each in (self._api / "acls").get()["acls"]]

    def create_acls(self, acls: Sequence[Acl]) -> None:
        """Returns once every broker applies them."""
        (self._api / "acls").post("create", acls=encode_options(acls))

    def delete_acls(self, acls: Sequence[Acl]) -> None:
        """Deletes exactly these ACLs, which must exist."""
        (self._api / "acls").post("delete", acls=encode_options(acls))

    def broker(self, id: int) -> Broker:
        return Broker(self._api / "brokers", id)

    def zookeeper(self, id: int) -> ZooKeeper:
        return ZooKeeper(self._api / "zookeepers", id)

    def topic(self, name: str) -> Topic:
        return Topic(self._api / "topics", name)

    def topics(self) -> list[str]:
        return list((self._api / "topics").get()["topics"])

    def group(self, id: str) -> Group:
        return Group(self._api / "groups", id)

    def znode(self, path: str) -> Znode:
        return Znode(self._api / "znodes", path)

    def now(self) -> datetime:
        return datetime.fromtimestamp(self._api.get()["now"] / 1000, timezone.utc)

    def advance(self, duration: Duration) -> None:
        """Moves the servers' clock forward. The clients' clocks do not change."""
        self._api.post("advance", duration=encode_duration(duration))

    def events(self) -> list[dict[str, Any]]:
        return list((self._api / "events").get()["events"])

    def recent_events(self) -> str:
        return str((self._api / "events").get()["recent"])

    def reset(self) -> None:
        """Starts new servers at the same addresses, with only the configured topics."""
        self._api.post("reset")

    def set_baseline(self) -> None:
        """Makes the current data the state to which `clean` returns."""
        self._api.post("set-baseline")

    def clean(self) -> None:
        """Ends all faults and returns to the baseline, while clients stay connected."""
        self._api.post("clean")

    def release(self) -> None:
        """The same as `close`."""
        self.close()

    def close(self) -> None:
        if not self.is_closed:
            self.is_closed = True
            self._api.delete()


def start_cluster(
    *,
    brokers: int | None = None,
    first_broker_id: int | None = None,
    zookeeper: int | None = None,
    topics: Sequence[str] | Mapping[str, int | Mapping[str, object]] | None = None,
    partitions: int | None = None,
    config: Config | None = None,
    zookeeper_config: Config | None = None,
    security: Security | Mapping[str, object] | bool | None = None,
    containers: Containers | bool | None = None,
    port: int | None = None,
    zookeeper_port: int | None = None,
    schema_registry_port: int | None = None,
    console: bool | None = None,
    keep_protected_znodes: bool | None = None,
    assertion_timeout: Duration | None = None,
    log_level: str | None = None,
) -> Cluster:
    """Starts a cluster in memory: by default one broker and one ZooKeeper server, on free ports.

    With `brokers=0`, ZooKeeper runs alone and its root is empty.
    """
    api = connect()
    description = api.post(
        "clusters",
        notation="python",
        brokers=brokers,
        firstBrokerId=first_broker_id,
        zookeeper=zookeeper,
        topics=topics,
        partitions=partitions,
        config=config,
        zookeeperConfig=zookeeper_config,
        security=encode_security(security),
        containers=encode_options(containers),
        port=port,
        zookeeperPort=zookeeper_port,
        schemaRegistryPort=schema_registry_port,
        console=console,
        keepProtectedZnodes=keep_protected_znodes,
        assertionTimeout=encode_duration(assertion_timeout),
        logLevel=log_level,
    )
    return Cluster(api / "clusters", description)
