"""Reads the `kafka_cluster` marker, and finds the options that have no effect on a test."""

from typing import Any

import pytest

from ._shared_cluster import SharedCluster

NAME = "kafka_cluster"
_HAS_USER = pytest.StashKey[bool]()


def options_of(item: pytest.Item) -> dict[str, Any]:
    options: dict[str, Any] = {}
    for node in item.listchain():
        for marker in node.own_markers:
            if marker.name != NAME:
                continue
            if marker.args:
                raise TypeError("The kafka_cluster marker takes only keyword arguments, such as brokers=3.")
            options.update(marker.kwargs)
    return options


def record_use(item: pytest.Item) -> None:
    """The marker of a class or module holds defaults, so it is enough that one of its tests uses it."""
    for node in item.listchain():
        node.stash[_HAS_USER] = True


def ignored_options(
    request: pytest.FixtureRequest, shared: SharedCluster | None, has_cluster: bool
) -> str | None:
    """Describes the problem and its remedy. A cluster from the user's own fixture may follow the marker."""
    marked = [] if NAME in request.fixturenames else list(request.node.iter_markers_with_node(NAME))
    if shared and shared.fixture_names.intersection(request.fixturenames):
        if marked:
            return (
                "The kafka_cluster marker does not apply to shared_kafka_cluster. "
                "Override the fixture shared_kafka_cluster_options."
            )
        if request.node.funcargs.get("shared_kafka_cluster_options", shared.options) != shared.options:
            return (
                "The shared cluster has already started with other options than this test's. "
                "Override shared_kafka_cluster_options only in the top conftest.py."
            )
    elif not has_cluster and any(_HAS_USER not in node.stash for node, _ in marked):
        return (
            "The kafka_cluster marker alone starts no cluster, so this test may reach another one. "
            "Add the argument kafka_cluster, and give its bootstrap_servers to the application."
        )
    return None
