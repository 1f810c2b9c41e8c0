"""The pytest plugin: cluster fixtures, the `kafka_cluster` marker, and cluster events for failed tests."""

from collections.abc import Generator, Iterator
from contextlib import suppress
from typing import Any
from warnings import catch_warnings

import pytest

from . import _marker
from ._cluster import Cluster, start_cluster
from ._shared_cluster import SharedCluster

_CLUSTER = pytest.StashKey[Cluster]()
_SHARED = pytest.StashKey[SharedCluster]()


def pytest_addoption(parser: pytest.Parser) -> None:
    description = "fail a test before it runs if its cluster options have no effect"
    parser.addini("kafka_cluster_strict", description, type="bool", default=False)


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line(
        "markers", "kafka_cluster(brokers=1, topics={}, ...): the options of the kafka_cluster fixture"
    )


def pytest_generate_tests(metafunc: pytest.Metafunc) -> None:
    """This hook also sees the tests that are not selected."""
    if "kafka_cluster" in metafunc.fixturenames:
        _marker.record_use(metafunc.definition)


@pytest.fixture
def kafka_cluster(request: pytest.FixtureRequest) -> Iterator[Cluster]:
    """A clean Kafka and ZooKeeper cluster, with the options of the test's `kafka_cluster` markers."""
    _marker.record_use(request.node)
    with start_cluster(**_marker.options_of(request.node)) as cluster:
        request.node.stash[_CLUSTER] = cluster
        cluster._api.post("begin-test")
        yield cluster


@pytest.fixture(scope="session")
def shared_kafka_cluster_options() -> dict[str, Any]:
    """The options of `shared_kafka_cluster`. Override this fixture in the top conftest.py."""
    return {}


@pytest.fixture(scope="session")
def shared_kafka_cluster(
    request: pytest.FixtureRequest, shared_kafka_cluster_options: dict[str, Any]
) -> Iterator[Cluster]:
    """One cluster for the session, which is cleaned before each test while clients stay connected.

    The data of a session, module or class fixture that depends on it remains during that fixture's scope.
    """
    with start_cluster(**shared_kafka_cluster_options) as cluster:
        request.config.stash[_SHARED] = SharedCluster(
            cluster, "shared_kafka_cluster", shared_kafka_cluster_options
        )
        yield cluster
        del request.config.stash[_SHARED]


@pytest.hookimpl(tryfirst=True)
def pytest_fixture_setup(fixturedef: "pytest.FixtureDef[object]", request: pytest.FixtureRequest) -> None:
    shared = request.config.stash.get(_SHARED, None)
    if shared and request.scope != "function" and shared.fixture_names.intersection(fixturedef.argnames):
        request.addfinalizer(shared.begin_fixture(fixturedef.argname))


def _clusters_of(item: pytest.Item) -> list[Cluster]:
    # If a fixture has failed, `funcargs` lacks the fixtures that it used.
    values = [item.stash.get(_CLUSTER, None), *(getattr(item, "funcargs", None) or {}).values()]
    shared = item.config.stash.get(_SHARED, None)
    if shared and "shared_kafka_cluster" in getattr(item, "fixturenames", ()):
        values.append(shared.cluster)
    # `isinstance` would accept mocks and evaluate lazy proxies.
    return list(dict.fromkeys(each for each in values if type(each) is Cluster and not each.is_closed))


def _warn_about_shared_cluster(request: pytest.FixtureRequest, declared: set[str]) -> None:
    shared = request.config.stash.get(_SHARED, None)
    if shared is None or not (used := shared.fixture_names.intersection(request.fixturenames)):
        return
    if late := sorted(used - declared):
        message = (
            f"The shared cluster was not cleaned at the right time, because the test requested {late} late. "
            "Use an argument or pytest.mark.usefixtures instead of getfixturevalue."
        )
        request.node.warn(pytest.PytestWarning(message))


def _ignored_options(request: pytest.FixtureRequest) -> str | None:
    shared = request.config.stash.get(_SHARED, None)
    values = (getattr(request.node, "funcargs", None) or {}).values()
    return _marker.ignored_options(request, shared, any(type(each) is Cluster for each in values))


@pytest.fixture(autouse=True)
def _streamkeeper_begin_test(request: pytest.FixtureRequest) -> Iterator[None]:
    """pytest runs this after the fixtures of wider scopes, and before the test's own."""
    if request.config.getini("kafka_cluster_strict") and (problem := _ignored_options(request)):
        pytest.fail(problem, pytrace=False)
    shared = request.config.stash.get(_SHARED, None)
    for cluster in _clusters_of(request.node):
        if shared and cluster is shared.cluster:
            shared.begin_test()
        else:
            # If a plugin has disabled sockets, the test still runs, and its report has earlier events too.
            with suppress(Exception), catch_warnings(record=True):
                cluster._api.post("begin-test")
    declared = set(request.fixturenames)
    yield
    _warn_about_shared_cluster(request, declared)
    # Only now is it known whether the test requests its cluster with getfixturevalue.
    if problem := _ignored_options(request):
        request.node.warn(pytest.PytestWarning(problem))


def _shows_events(error: BaseException | None, cluster: Cluster) -> bool:
    """Whether pytest prints a failed wait of this cluster, whose message already has the events."""
    seen: set[int] = set()
    while error is not None and id(error) not in seen:
        if cluster._api.has_raised(error) and "Recent cluster events:" in str(error):
            return True
        seen.add(id(error))
        error = error.__cause__ if error.__suppress_context__ else error.__context__
    return False


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item: pytest.Item, call: pytest.CallInfo[None]) -> Generator[None, Any, None]:
    report: pytest.TestReport = (yield).get_result()
    if not report.failed:
        return
    for cluster in _clusters_of(item):
        if call.excinfo is not None and _shows_events(call.excinfo.value, cluster):
            continue
        try:
            text = cluster.recent_events()
        except Exception as error:
            # The test may have replaced sockets, and an exception in this hook would end the whole run.
            text = f"The events are not available: {error}"
        if cluster.brokers:
            report.sections.append((f"Kafka cluster {cluster.bootstrap_servers}", text))
        else:
            report.sections.append((f"ZooKeeper {cluster.zookeeper_connect}", text))
