"""The access tokens of Azure. The variables are those of Azure's libraries."""

import json
import os
from pathlib import Path
from urllib.parse import quote, urlencode

from .fetch import StatusError, fetch

_METADATA = {"Metadata": "true"}
#: The only directory from which the agent of Azure Arc may request a file.
_ARC_KEYS = Path("/var/opt/azcmagent/tokens")


def managed_proof(resource: str, *, client_id: str, object_id: str) -> dict[str, str]:
    """Returns the fields of a login: the access token, and on a virtual machine its names."""

    def query(version: str, **ids: str) -> str:
        return "?" + urlencode({"api-version": version, "resource": resource} | {k: v for k, v in ids.items() if v})

    # In Service Fabric, the machine logs in.
    if (endpoint := os.getenv("IDENTITY_ENDPOINT")) and not os.getenv("IDENTITY_SERVER_THUMBPRINT"):
        if not (secret := os.getenv("IDENTITY_HEADER")):
            return {"jwt": arc_token(endpoint + query("2020-06-01"), _ARC_KEYS)}
        wanted = query("2019-08-01", client_id=client_id, principal_id=object_id)
        return {"jwt": _token(endpoint + wanted, {"X-Identity-Header": secret})}
    base = os.getenv("AZURE_POD_IDENTITY_AUTHORITY_HOST") or "http://169.254.169.254"
    wanted = query("2018-02-01", client_id=client_id, object_id=object_id)
    access = _token(f"{base}/metadata/identity/oauth2/token{wanted}", _METADATA)
    machine = json.loads(fetch(f"{base}/metadata/instance?api-version=2021-02-01", _METADATA))["compute"]
    scale_set = machine.get("vmScaleSetName")
    return {
        "jwt": access,
        "subscription_id": machine["subscriptionId"],
        "resource_group_name": machine["resourceGroupName"],
        **({"vmss_name": scale_set} if scale_set else {"vm_name": machine["name"]}),
    }


def exchange(assertion: str, *, resource: str, tenant_id: str, client_id: str) -> str:
    """Returns the access token that Entra ID gives for a federated token."""
    tenant, client = tenant_id or os.getenv("AZURE_TENANT_ID"), client_id or os.getenv("AZURE_CLIENT_ID")
    if not tenant or not client:
        raise ValueError("a federated token needs the IDs of a tenant and of a client")
    form = {
        "grant_type": "client_credentials",
        "client_id": client,
        "scope": f"{resource.rstrip('/')}/.default",
        "client_assertion_type": "urn:ietf:params:oauth:client-assertion-type:jwt-bearer",
        "client_assertion": assertion,
    }
    host = (os.getenv("AZURE_AUTHORITY_HOST") or "https://login.microsoftonline.com").rstrip("/")
    return _token(f"{host}/{quote(tenant, safe='')}/oauth2/v2.0/token", {}, urlencode(form))


def arc_token(url: str, keys: Path) -> str:
    """Asks the agent of Azure Arc, which names a file whose content is the proof."""
    try:
        return _token(url, _METADATA)
    except StatusError as error:
        if not error.challenge:
            raise
        file = Path(error.challenge.partition("=")[2])
    # Any local process could listen on the agent's port, and must not get other files of this machine.
    if file.parent != keys or file.suffix != ".key":
        raise OSError(f"the agent of Azure Arc requested a file that is no key in {keys}")
    return _token(url, _METADATA | {"Authorization": f"Basic {file.read_text().strip()}"})


def _token(url: str, headers: dict[str, str], body: str | None = None) -> str:
    return str(json.loads(fetch(url, headers, body))["access_token"])
