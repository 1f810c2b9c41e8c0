"""One application with its production settings runs through all tests, in a pytest session of its own."""

from pathlib import Path

SUITE = """
    import billing, pytest
    from streamkeeper import Security

    ID = 2**53 + 1

    @pytest.fixture(scope="session")
    def shared_kafka_cluster_options():
        security = Security(users={"billing": "secret"}, client_certificates=True)
        return {"topics": {"orders": 2}, "security": security}

    @pytest.fixture(scope="session")
    def cluster(shared_kafka_cluster, tmp_path_factory):
        cluster = shared_kafka_cluster
        files = cluster.write_certificates(tmp_path_factory.mktemp("tls"), password="of the store")
        with pytest.MonkeyPatch.context() as patch:
            patch.setenv("BILLING_PRODUCER_SERVERS", cluster.bootstrap_servers)
            patch.setenv("BILLING_CONSUMER_SERVERS", cluster.bootstrap_servers)
            patch.setenv("BILLING_REGISTRY", cluster.schema_registry_url)
            patch.setenv("BILLING_PASSWORD", "secret")
            patch.setenv("BILLING_CA", files.ca)
            patch.setenv("BILLING_KEY_STORE", files.key_store)
            patch.setenv("BILLING_KEY_STORE_PASSWORD", "of the store")
            with billing.running():
                cluster.group("billing").should_be_stable()
                yield cluster

    def order(cluster, id):
        assert cluster.topics() == ["orders"]
        cluster.topic("orders").produce({"value": {"id": id, "apples": 2}})
        cluster.group("billing").should_have_no_lag()

    def test_postpones_an_order_without_the_registry(cluster):
        cluster.schema_registry.stop()
        assert not cluster.schema_registry.is_running
        order(cluster, ID)
        cluster.topic("postponed").should_have([{"value": {"id": ID, "apples": 2}}])

    @pytest.mark.parametrize("id", [ID, ID + 2, 2**63 - 1])
    def test_bills_an_order(cluster, id):
        order(cluster, id)
        bills = cluster.topic("bills")
        bills.should_have([{"key": id.to_bytes(8, "big"), "value": {"order": id, "cents": 100}}])
        with pytest.raises(AssertionError, match=str(id - 1)):
            bills.should_contain({"value": {"order": id - 1}}, within="50 ms")
"""


def test_a_secured_transactional_application_works_after_each_cleaning(pytester, monkeypatch):
    monkeypatch.setenv("PYTEST_DISABLE_PLUGIN_AUTOLOAD", "1")
    pytester.makepyfile(SUITE, billing=Path(__file__).with_name("billing.py").read_text())
    result = pytester.runpytest("-p", "streamkeeper.plugin", "--assert=plain")
    result.assert_outcomes(passed=4, warnings=0)
