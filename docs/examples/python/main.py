"""Writes, reads and watches a secret over gRPC. docs/clients/grpc.md shows how to run it."""

import json
import os
from pathlib import Path

import grpc
from strongroom.v1 import kv_pb2, kv_pb2_grpc, logical_pb2, logical_pb2_grpc, watch_pb2, watch_pb2_grpc
from uuid6 import uuid7

SECRET = {"mount": "secret", "path": "grpc-example"}
NAMESPACE = ("x-vault-namespace", os.getenv("VAULT_NAMESPACE", ""))
TIMEOUT_SECONDS = 30


def token(channel):
    """Logs in with AppRole if ROLE_ID is set. Otherwise returns VAULT_TOKEN."""
    if not os.getenv("ROLE_ID"):
        return os.environ["VAULT_TOKEN"]
    body = json.dumps({"role_id": os.environ["ROLE_ID"], "secret_id": os.environ["SECRET_ID"]}).encode()
    request = logical_pb2.ExecuteRequest(operation=logical_pb2.OPERATION_WRITE, path="auth/approle/login", body=body)
    login = logical_pb2_grpc.LogicalServiceStub(channel).Execute(request, metadata=[NAMESPACE], timeout=TIMEOUT_SECONDS)
    return json.loads(login.body)["auth"]["client_token"]


def main():
    tls = grpc.ssl_channel_credentials(Path(os.environ["VAULT_CACERT"]).read_bytes())
    with grpc.secure_channel(os.environ["STRONGROOM_GRPC_ADDR"], tls) as channel:
        options = {"metadata": [NAMESPACE, ("x-vault-token", token(channel))], "timeout": TIMEOUT_SECONDS}

        # A watch reports every change after its first message.
        watch = watch_pb2_grpc.WatchServiceStub(channel).Watch(watch_pb2.WatchRequest(**SECRET), **options)
        next(watch)

        # A retry with the same request ID, on any node, takes effect only once.
        kv = kv_pb2_grpc.KvServiceStub(channel)
        data = json.dumps({"greeting": "hello"}).encode()
        written = kv.Put(kv_pb2.PutRequest(**SECRET, data=data, request_id=str(uuid7())), **options).version
        print("wrote version", written.number)

        secret = kv.Get(kv_pb2.GetRequest(**SECRET), **options)
        print("read", secret.data.decode())

        # With cas 0, a write fails if the secret exists. The trailer has the error's stable code.
        try:
            kv.Put(kv_pb2.PutRequest(**SECRET, data=data, cas=0), **options)
        except grpc.RpcError as error:
            code = dict(error.trailing_metadata()).get("strongroom-code")
            if code is None:
                raise  # The connection failed.
            print("refused with", code)

        change = next(message.change for message in watch if message.change.version == written.number)
        print("saw", watch_pb2.ChangeKind.Name(change.kind), "of", change.path)


if __name__ == "__main__":
    main()
