"""The login methods for the option `auth`. Each `mount` is the method's path below auth/."""

import os
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any

from ._clouds import aws as _aws
from ._clouds import azure as _azure
from ._clouds import google as _google
from ._files import read_text
from ._methods import TokenFile, WrappedAppRole

__all__ = [
    "Method",
    "Source",
    "approle",
    "aws",
    "azure",
    "cert",
    "gcp",
    "github",
    "jwt",
    "kubernetes",
    "ldap",
    "okta",
    "radius",
    "token",
    "userpass",
]

#: A credential, the `Path` of a file that contains it, or a function that returns it. Each login reads it again.
Source = str | os.PathLike[str] | Callable[[], str]
#: Returns an existing token, or the path and the body of a login request. It runs in a thread, so it may block.
Method = Callable[[], str | tuple[str, Mapping[str, Any]]]

_SERVICE_ACCOUNT_TOKEN = Path("/var/run/secrets/kubernetes.io/serviceaccount/token")


def token(source: Source) -> Method:
    """Renews an existing token, and reads the source again when the token ends. A `Path` follows an agent's file."""
    return TokenFile(lambda: _read(source)) if isinstance(source, os.PathLike) else lambda: _read(source)


def approle(role_id: Source, secret_id: Source = "", *, wrapped_by: str = "", mount: str = "approle") -> Method:
    """Logs in with AppRole. The secret ID must allow one use for each login.

    With `wrapped_by`, such as auth/approle/role/app/secret-id, `secret_id` is a wrapping token that was created there.
    """

    def request() -> tuple[str, dict[str, str]]:
        return _path(mount), {"role_id": _read(role_id), "secret_id": _read(secret_id)}

    return WrappedAppRole(request, wrapped_by) if wrapped_by else request


def jwt(role: str, jwt: Source, *, mount: str = "jwt") -> Method:
    """Logs in with a JSON Web Token. With their mounts, it also sends your own proof to the methods gcp and azure."""
    return lambda: (_path(mount), {"role": role, "jwt": _read(jwt)})


def kubernetes(role: str, token: Source = _SERVICE_ACCOUNT_TOKEN, *, mount: str = "kubernetes") -> Method:
    """Logs in as a service account, by default that of the pod."""
    return jwt(role, token, mount=mount)


def cert(name: str = "", *, mount: str = "cert") -> Method:
    """Logs in with the client's certificate. The name optionally selects a certificate role."""
    return lambda: (_path(mount), {"name": name})


def userpass(username: str, password: Source, *, mount: str = "userpass") -> Method:
    """Logs in with a password that the cluster stores."""
    return lambda: (f"{_path(mount)}/{username}", {"password": _read(password)})


def ldap(username: str, password: Source, *, mount: str = "ldap") -> Method:
    """Logs in with the password of a directory's user."""
    return userpass(username, password, mount=mount)


def okta(username: str, password: Source, *, mount: str = "okta") -> Method:
    """Logs in with the password of a user of Okta."""
    return userpass(username, password, mount=mount)


def radius(username: str, password: Source, *, mount: str = "radius") -> Method:
    """Logs in with a password that a RADIUS server checks."""
    return userpass(username, password, mount=mount)


def github(token: Source, *, mount: str = "github") -> Method:
    """Logs in with a token of GitHub."""
    return lambda: (_path(mount), {"token": _read(token)})


def aws(
    role: str = "", *, region: str = "", header_value: str = "", credentials: Any = None, mount: str = "aws"
) -> Method:
    """Logs in as an IAM user or role of AWS. It needs the extra `aws`, whose botocore the first login imports.

    `region` is that of STS, or "auto" for AWS_REGION; the default is the global endpoint. `header_value` is the
    `iam_server_id_header_value` of the method's configuration. Each login searches for credentials, unless you give
    those of a boto3 session's `get_credentials()`.
    """
    return lambda: (_path(mount), {"role": role, **_aws.proof(region, header_value, credentials)})


def gcp(
    role: str,
    *,
    service_account: str = "",
    credentials: Source = "",
    jwt_lifetime: float = 600,
    iam_endpoint: str = "https://iamcredentials.googleapis.com",
    mount: str = "gcp",
) -> Method:
    """Logs in with the identity token of a machine in Google Cloud, or with one that IAM signs for a service account.

    `credentials` is the JSON key file of a service account, whose key then signs the token; that needs the extra `gcp`.
    GCE_METADATA_HOST names another metadata server.
    """

    def proof() -> str:
        claims = _google.claims_of(role, service_account, jwt_lifetime)
        if credentials:
            return _google.signed_with_key(claims, _read(credentials))
        return _google.signed_by_iam(claims, iam_endpoint) if service_account else _google.identity_token(role)

    return jwt(role, proof, mount=mount)


def azure(
    role: str,
    *,
    resource: str = "https://management.azure.com/",
    client_id: str = "",
    object_id: str = "",
    federated_token: Source = "",
    tenant_id: str = "",
    jwt: Source = "",
    subscription_id: str = "",
    resource_group_name: str = "",
    mount: str = "azure",
) -> Method:
    """Logs in with the managed identity of a virtual machine, of App Service and Container Apps, or of Azure Arc.

    `client_id` or `object_id` selects one of several identities. AZURE_POD_IDENTITY_AUTHORITY_HOST names another
    metadata server. A pod gives the file in AZURE_FEDERATED_TOKEN_FILE as `federated_token`, which Entra ID exchanges,
    by default for AZURE_TENANT_ID and AZURE_CLIENT_ID. `jwt` is an access token that you have obtained.
    `subscription_id` and `resource_group_name` are the place of an identity whose token names no resource.
    """

    def proof() -> dict[str, str]:
        if jwt:
            return {"jwt": _read(jwt)}
        if federated_token:
            assertion = _read(federated_token)
            return {"jwt": _azure.exchange(assertion, resource=resource, tenant_id=tenant_id, client_id=client_id)}
        return _azure.managed_proof(resource, client_id=client_id, object_id=object_id)

    given = {"role": role, "subscription_id": subscription_id, "resource_group_name": resource_group_name}
    return lambda: (_path(mount), proof() | {name: value for name, value in given.items() if value})


def _path(mount: str) -> str:
    return f"auth/{mount.strip('/')}/login"


def _read(source: Source) -> str:
    if isinstance(source, str):
        return source
    return read_text(source).rstrip("\r\n") if isinstance(source, os.PathLike) else source()
