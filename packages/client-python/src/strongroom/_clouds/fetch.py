"""Calls the metadata and token services of the clouds."""

import time
import urllib.request
from urllib.parse import parse_qs


class StatusError(OSError):
    #: The header WWW-Authenticate of the response.
    challenge = ""


def fetch(url: str, headers: dict[str, str], body: str | None = None) -> str:
    """Gets a URL, or posts a body to it. It follows no redirect, and reaches metadata servers without a proxy."""
    opener = urllib.request.OpenerDirector()
    opener.add_handler(urllib.request.HTTPHandler())
    opener.add_handler(urllib.request.HTTPSHandler())
    opener.add_handler(urllib.request.UnknownHandler())
    if body is not None:
        opener.add_handler(urllib.request.ProxyHandler())
    request = urllib.request.Request(url, None if body is None else body.encode(), headers)
    for pause in (1, 2, 4, 8):
        with opener.open(request, timeout=10) as response:
            status, text = response.status, str(response.read(1 << 20), "utf-8", "replace")
        if status == 200:
            return text
        # The metadata service of Azure answers 404 and 410 while it is updated.
        busy = status == 429 or status >= 500 or ("Metadata" in headers and status in (404, 410))
        asked = response.headers.get("Retry-After", "")
        wait = max(pause, int(asked) if asked.isdecimal() else 0)
        if not busy or wait > 4:
            break
        time.sleep(wait)
    proofs = [headers.get("Authorization", "").partition(" ")[2], headers.get("X-Identity-Header", "")]
    for proof in filter(None, proofs + parse_qs(body or "").get("client_assertion", [])):
        text = text.replace(proof, "…")
    error = StatusError(f"{request.host} responded with status {status}: {text[:400]!r}")
    error.challenge = response.headers.get("WWW-Authenticate", "")
    raise error
