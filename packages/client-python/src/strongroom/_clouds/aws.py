"""Signs a request to STS with botocore. The request is not sent, and the secret key stays on this machine."""

import base64
import json
import os
from typing import Any


def proof(region: str, header_value: str, credentials: Any) -> dict[str, str]:
    """Returns the `iam_…` fields of a login."""
    try:
        import botocore.auth
        import botocore.awsrequest
        import botocore.loaders
        import botocore.regions
        import botocore.session
    except ImportError as error:
        raise ImportError("the login with AWS needs botocore: install it, or the extra aws") from error

    if region == "auto":
        region = os.getenv("AWS_REGION") or os.getenv("AWS_DEFAULT_REGION", "")
    url = "https://sts.amazonaws.com/"
    if region:
        regions = botocore.regions.EndpointResolver(botocore.loaders.create_loader().load_data("endpoints"))
        url = f"https://sts.{region}.{regions.get_partition_dns_suffix(regions.get_partition_for_region(region))}/"
    keys, reason = None, ""
    try:
        found = credentials or botocore.session.Session().get_credentials()
        keys = found and found.get_frozen_credentials()
    except Exception as error:  # Its message may quote the output of a credential process.
        reason = f" ({type(error).__name__})"
    if keys is None:
        raise OSError(f"the SDK of AWS finds no credentials{reason}")

    headers = {"Content-Type": "application/x-www-form-urlencoded; charset=utf-8"}
    headers |= {"X-Vault-AWS-IAM-Server-ID": header_value} if header_value else {}
    body = "Action=GetCallerIdentity&Version=2011-06-15"
    request = botocore.awsrequest.AWSRequest("POST", url, headers, body)
    botocore.auth.SigV4Auth(keys, "sts", region or "us-east-1").add_auth(request)
    parts = {"url": url, "headers": json.dumps(dict(request.headers)), "body": body}
    encoded = {f"iam_request_{name}": base64.b64encode(text.encode()).decode() for name, text in parts.items()}
    return {"iam_http_request_method": "POST", **encoded}
