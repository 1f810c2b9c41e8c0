"""Tells the server which data of the shared cluster belongs to a fixture that outlives a test."""

from collections.abc import Callable, Mapping

from ._cluster import Cluster

__tracebackhide__ = True


class SharedCluster:
    def __init__(self, cluster: Cluster, fixture_name: str, options: Mapping[str, object]) -> None:
        self.cluster = cluster
        self.options = options
        # The cluster's fixture, and the wider-scoped fixtures that depend on it.
        self.fixture_names = {fixture_name}
        # One entry for each of the server's nested baselines: whether its fixture is still set up.
        self._is_active: list[bool] = []
        self._has_baseline = False

    def begin_test(self) -> None:
        # The first test is cleaned too, because cleaning waits until the consumers fetch.
        if not self._has_baseline:
            self.cluster.set_baseline()
            self._has_baseline = True
        self.cluster._api.post("begin-test", clean=True)

    def begin_fixture(self, name: str) -> Callable[[], None]:
        """Cleaning keeps the data that the fixture now creates, until the returned function is called."""
        self.cluster._api.post("begin-class")
        self._has_baseline = False
        self.fixture_names.add(name)
        depth = len(self._is_active)
        self._is_active.append(True)
        return lambda: self._end_fixture(depth)

    def _end_fixture(self, depth: int) -> None:
        self._is_active[depth] = False
        # A session's fixture can start after a module's. Its baseline must then outlast the module.
        while self._is_active and not self._is_active[-1] and not self.cluster.is_closed:
            self._is_active.pop()
            self.cluster._api.post("end-class")
            self._has_baseline = True
