"""A web application with one client, created when the module is imported. Gunicorn serves it."""

import asyncio
import json
import os

import strongroom

client = strongroom.Client(cache=strongroom.Cache(), consumer=strongroom.Consumer("web", "host"), timeout=60)
kv = client.kv()
# A second client, and a watch that is open at the fork.
other = strongroom.Client(cache=strongroom.Cache(), timeout=60)
other.kv().get(os.environ["SECRET"])


def application(environ, start_response):
    if environ["PATH_INFO"] == "/write":
        version = other.kv().put(f"{os.environ['SECRET']}-written", {}).number
    else:
        version = kv.get(os.environ["SECRET"]).version.number
    start_response("200 OK", [("Content-Type", "application/json")])
    # Django refuses queries where it sees a running loop.
    sees_loop = asyncio._get_running_loop() is not None
    return [json.dumps({"pid": os.getpid(), "version": version, "seesLoop": sees_loop}).encode()]
