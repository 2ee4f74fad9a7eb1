"""The tokens of Google Cloud: that of a machine, and those that are signed for a service account."""

import base64
import json
import os
import time
from typing import Any
from urllib.parse import quote, urlencode

from .fetch import fetch


def claims_of(role: str, account: str, lifetime: float) -> dict[str, Any]:
    return {"sub": account, "aud": f"vault/{role}", "exp": int(time.time() + lifetime)}


def identity_token(role: str) -> str:
    return _metadata("identity?" + urlencode({"audience": f"http://vault/{role}", "format": "full"}))


def signed_by_iam(claims: dict[str, Any], endpoint: str) -> str:
    access = json.loads(_metadata("token"))["access_token"]
    url = f"{endpoint}/v1/projects/-/serviceAccounts/{quote(claims['sub'], safe='@')}:signJwt"
    headers = {"Authorization": f"Bearer {access}", "Content-Type": "application/json"}
    return str(json.loads(fetch(url, headers, json.dumps({"payload": json.dumps(claims)})))["signedJwt"])


def signed_with_key(claims: dict[str, Any], key_file: str) -> str:
    """Needs no call to IAM, because Google publishes the public half of each key file."""
    try:
        from cryptography.hazmat.primitives import hashes, serialization
        from cryptography.hazmat.primitives.asymmetric import padding, rsa
    except ImportError as error:
        raise ImportError("the login with a key file needs cryptography: install it, or the extra gcp") from error

    try:
        file = json.loads(key_file)
        account, header = file["client_email"], {"alg": "RS256", "typ": "JWT", "kid": file["private_key_id"]}
        key = serialization.load_pem_private_key(file["private_key"].encode(), None)
    except ValueError, KeyError, TypeError, AttributeError:
        key = None
    if not isinstance(key, rsa.RSAPrivateKey):
        raise ValueError("the credentials must be the JSON key file of a service account")
    if claims["sub"] not in ("", account):
        raise ValueError("the key file belongs to another service account")
    signed = ".".join(_base64url(json.dumps(part).encode()) for part in (header, claims | {"sub": account}))
    return f"{signed}.{_base64url(key.sign(signed.encode(), padding.PKCS1v15(), hashes.SHA256()))}"


def _metadata(path: str) -> str:
    host = os.getenv("GCE_METADATA_HOST") or "metadata.google.internal"
    url = f"http://{host}/computeMetadata/v1/instance/service-accounts/default/{path}"
    return fetch(url, {"Metadata-Flavor": "Google"})


def _base64url(data: bytes) -> str:
    return base64.urlsafe_b64encode(data).decode().rstrip("=")
