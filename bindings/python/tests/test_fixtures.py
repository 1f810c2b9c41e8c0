"""The shared cluster and the reports of failed tests, in pytest sessions of their own."""

import pytest

APPLICATION = """
    import pytest

    @pytest.fixture(scope="session")
    def shared_kafka_cluster_options():
        return {"topics": ["orders"]}

    @pytest.fixture(scope="session")
    def application(shared_kafka_cluster):
        shared_kafka_cluster.topic("application").create()
        return shared_kafka_cluster

    @pytest.fixture(scope="module")
    def prices(shared_kafka_cluster):
        shared_kafka_cluster.topic("prices").create()

    @pytest.fixture
    def topics(shared_kafka_cluster):
        shared_kafka_cluster.topic("orders").produce("of this test")
        yield set(shared_kafka_cluster.topics())
        shared_kafka_cluster.topic("orders").should_have(1)
        shared_kafka_cluster.topic("left-over").create()
"""


@pytest.fixture
def run(pytester, monkeypatch):
    monkeypatch.setenv("PYTEST_DISABLE_PLUGIN_AUTOLOAD", "1")
    pytester.makeconftest(APPLICATION)

    def run(*module, **modules):
        pytester.makepyfile(*module, **modules)
        return pytester.runpytest("-p", "streamkeeper.plugin", "--assert=plain", "-rN", "--tb=short")

    return run


def test_cleaning_keeps_the_data_of_a_fixture_during_its_scope(run):
    result = run(
        test_a="""
            def test_before_the_application(topics):
                assert topics == {"orders"}

            def test_first(application, prices, topics):
                assert topics == {"orders", "application", "prices"}

            test_second = test_first
        """,
        test_b="""
            def test_after_the_module(application, topics):
                assert topics == {"orders", "application"}
        """,
    )
    result.assert_outcomes(passed=4, warnings=0)


def test_an_application_that_starts_after_a_modules_fixture_keeps_its_data(run):
    result = run(
        test_a="""
            def test_first(prices): ...
            def test_second(application): ...
        """,
        test_b="""
            def test_after_the_module(application, topics):
                assert "application" in topics
        """,
    )
    result.assert_outcomes(passed=3)


def test_a_shared_consumer_that_starts_at_the_latest_offset_gets_each_tests_record(run):
    result = run("""
        import pytest
        from contextlib import closing
        from confluent_kafka import Consumer

        @pytest.fixture(scope="session")
        def consumer(shared_kafka_cluster):
            shared_kafka_cluster.faults.on(api="ListOffsets").delay("500 ms", when="before")
            config = {"group.id": "shop", "fetch.wait.max.ms": 50}
            with closing(Consumer(shared_kafka_cluster.client_settings().librdkafka | config)) as consumer:
                consumer.subscribe(["orders"])
                while not consumer.assignment():
                    consumer.poll(0.01)
                yield consumer

        @pytest.mark.parametrize("value", [b"a", b"b"])
        def test_order(shared_kafka_cluster, consumer, value):
            shared_kafka_cluster.topic("orders").produce(value)
            assert consumer.poll(10).value() == value
            shared_kafka_cluster.topic("orders").should_have(1)
    """)
    result.assert_outcomes(passed=2)


def test_a_late_request_and_a_marker_for_the_shared_cluster_cause_warnings(run):
    result = run("""
        import pytest

        def test_late(request):
            request.getfixturevalue("shared_kafka_cluster")

        @pytest.mark.kafka_cluster(brokers=3)
        def test_marker(shared_kafka_cluster): ...
    """)
    result.assert_outcomes(passed=2, warnings=2)
    result.stdout.fnmatch_lines(["*usefixtures*", "*Override the fixture shared_kafka_cluster_options*"])


@pytest.mark.parametrize(
    ("strict", "outcomes"), [(False, {"passed": 7, "warnings": 3}), (True, {"passed": 4, "errors": 3})]
)
def test_options_without_effect_are_reported(run, pytester, strict, outcomes):
    pytester.makeini(f"[pytest]\nkafka_cluster_strict = {strict}")
    result = run("""
        import pytest

        @pytest.mark.kafka_cluster(brokers=0)
        class TestDefaults:
            def test_needs_no_cluster(self): ...
            def test_uses_the_marker(self, kafka_cluster): ...

            @pytest.mark.kafka_cluster(zookeeper=3)
            def test_forgets_the_fixture(self): ...

        @pytest.mark.kafka_cluster(brokers=0)
        class TestWithoutTheFixture:
            def test_forgets_it(self): ...

        def test_unmarked(): ...
        def test_starts_the_shared_cluster(shared_kafka_cluster): ...

        class TestOtherOptions:
            @pytest.fixture(scope="session")
            def shared_kafka_cluster_options(self):
                return {"brokers": 3}

            def test_gets_one_broker(self, shared_kafka_cluster):
                assert len(shared_kafka_cluster.brokers) == 1
    """)
    result.assert_outcomes(**outcomes)
    result.stdout.fnmatch_lines(["*Add the argument kafka_cluster*", "*only in the top conftest.py*"])


@pytest.mark.parametrize("fixture", ["kafka_cluster", "shared_kafka_cluster", "own_cluster"])
def test_a_failure_shows_only_the_events_of_its_test(run, fixture):
    result = run(f"""
        import pytest, streamkeeper

        @pytest.fixture(scope="session")
        def own_cluster():
            with streamkeeper.start_cluster() as cluster:
                yield cluster

        def test_passes({fixture}):
            {fixture}.topic("earlier").create()

        def test_fails({fixture}):
            {fixture}.topic("current").create()
            assert False
    """)
    _, events = result.stdout.str().split("Recent cluster events:")
    assert "current" in events
    assert "earlier" not in events
    assert "controller" not in events


def test_each_clusters_events_appear_once_although_more_follow_the_failure(run):
    result = run("""
        def test_wait(kafka_cluster, shared_kafka_cluster):
            try:
                kafka_cluster.topic("missing").should_have(1, within="1 ms")
            except AssertionError as error:
                kafka_cluster.topic("late").create()
                raise ValueError() from error
    """)
    assert result.stdout.str().count("Recent cluster events:") == 2


def test_a_failed_wait_uses_python_notation(orders):
    orders.create().produce({"key": "7", "value": None})
    with pytest.raises(AssertionError) as failure:
        orders.should_have([{"value": {"paid": True}}], within="100 ms")
    failure.match("""['"]paid['"]: True""")
    failure.match("None")
