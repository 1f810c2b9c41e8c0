from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any, Literal

from ._api import encode_options

Mechanism = Literal["SCRAM-SHA-512", "SCRAM-SHA-256", "PLAIN"]


@dataclass(frozen=True)
class Acl:
    """An ACL with Kafka's enum names, such as `Acl("User:shop", "WRITE", "TOPIC", "orders")`."""

    principal: str
    operation: str
    resource_type: str
    resource_name: str
    pattern_type: Literal["LITERAL", "PREFIXED"] = "LITERAL"
    permission_type: Literal["ALLOW", "DENY"] = "ALLOW"
    host: str = "*"


@dataclass(frozen=True, kw_only=True)
class Security:
    """Secures the brokers. ZooKeeper and the schema registry stay in plaintext, on loopback."""

    protocol: Literal["SASL_SSL", "SASL_PLAINTEXT", "SSL"] | None = None
    """SASL_SSL by default."""
    mechanisms: Sequence[Mechanism] | None = None
    """All three by default. Client settings use the first."""
    client_certificates: bool | None = None
    """Whether clients need a certificate. By default, they do only with the protocol SSL."""
    users: Sequence[str] | Mapping[str, str] | None = field(default=None, repr=False)
    """Names, or passwords by name. The default is `app`. The super user `admin` always exists."""
    acls: Sequence[Acl] | None = None
    """By default, each user may use all topics, groups and transactional ids."""


@dataclass(frozen=True, kw_only=True)
class CertificateFiles:
    """Absolute paths. The stores are PKCS #12, and the other files are unencrypted PEM."""

    ca: str
    certificate: str
    key: str
    trust_store: str
    key_store: str
    password: str = field(repr=False)
    """Of both stores."""


def encode_security(security: Security | Mapping[str, object] | bool | None) -> object:
    fields = vars(security) if isinstance(security, Security) else security
    if isinstance(fields, Mapping) and isinstance(users := fields.get("users"), Mapping):
        fields = {**fields, "users": [{"name": name, "password": each} for name, each in users.items()]}
    return encode_options(fields)


def decode_acl(acl: Mapping[str, Any]) -> Acl:
    return Acl(
        principal=acl["principal"],
        operation=acl["operation"],
        resource_type=acl["resourceType"],
        resource_name=acl["resourceName"],
        pattern_type=acl["patternType"],
        permission_type=acl["permissionType"],
        host=acl["host"],
    )
