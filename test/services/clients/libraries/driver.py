"""Makes the calls of the scenarios with the blocking client, or with the argument "asyncio" with the other one.

It reads one command a line as JSON, runs the commands concurrently, and prints one reply for each. library.ts
describes them.
"""

import asyncio
import collections
import concurrent.futures
import contextlib
import json
import os
import sys
from pathlib import Path
from unittest import mock

import sqlalchemy
from sqlalchemy.ext.asyncio import create_async_engine

import strongroom.aio
import strongroom.psycopg
import strongroom.sqlalchemy
from strongroom import auth

ASYNC = sys.argv[1:] == ["asyncio"]
environment = asyncio.Lock()


async def call(function, *args, **kwargs):
    return await (function(*args, **kwargs) if ASYNC else asyncio.to_thread(function, *args, **kwargs))


async def enter(stack, manager):
    if ASYNC:
        return await stack.enter_async_context(manager)
    value = await call(manager.__enter__)
    stack.push_async_callback(call, manager.__exit__, None, None, None)
    return value


def login_of(
    method, role="", secret="", file="", account="", endpoint="", roleFile="", wrappedBy="", region="", headerValue=""
):
    source = Path(file) if file else secret
    return {
        "token": auth.token(source),
        "approle": auth.approle(Path(roleFile) if roleFile else role, source, wrapped_by=wrappedBy),
        "kubernetes": auth.kubernetes(role, source),
        "jwt": auth.jwt(role, source),
        "cert": auth.cert(),
        "gcp": auth.gcp(role, service_account=account, iam_endpoint=endpoint, credentials=source),
        "azure": auth.azure(role, federated_token=source),
        "aws": auth.aws(role, region=region, header_value=headerValue),
        "github": auth.github(source),
        "userpass": auth.userpass(role, source),
        "ldap": auth.ldap(role, source),
        "okta": auth.okta(role, source),
        "radius": auth.radius(role, source),
    }[method]


class Operations:
    """The commands for one client. Each method has the name of its operation."""

    async def connect(self, env, timeoutMs, login=None, cache=False, stays=False, consumer=""):
        options = {"timeout": timeoutMs / 1000}
        options |= {"auth": login_of(**login)} if login else {}
        options |= {"cache": strongroom.Cache()} if cache else {}
        options |= {"discover": False} if stays else {}
        options |= {"consumer": strongroom.Consumer(consumer, "host")} if consumer else {}
        async with environment:
            with mock.patch.dict(os.environ, env):
                if ASYNC:
                    self.client = await strongroom.aio.Client(**options).__aenter__()
                else:
                    self.client = await call(strongroom.Client, **options)
        self.kv, self.db, self.seen = self.client.kv(), self.client.database(), []
        self.kept = contextlib.AsyncExitStack()

    async def close(self):
        await call(self.client.close)

    async def addresses(self):
        return self.client.addresses

    async def getVersion(self, path, version):
        await call(self.kv.get_version, path, version)

    async def get(self, path):
        secret = await call(self.kv.get, path)
        return {"json": secret.json.decode(), "version": secret.version.number, "stale": secret.stale}

    async def getMany(self, paths):
        results = (await call(self.kv.get_many, paths)).values()
        return [each.code if isinstance(each, strongroom.StrongroomError) else each.version.number for each in results]

    async def put(self, path, json, cas=None):
        return (await call(self.kv.put, path, json.encode(), cas=cas)).number

    async def putMany(self, paths, json, cas):
        versions = await call(self.kv.put_many, dict.fromkeys(paths, json.encode()), cas=dict.fromkeys(paths, cas))
        return [version.number for version in versions.values()]

    async def copy(self, path, to):
        await call(self.kv.put, to, dict(await call(self.kv.get, path)))

    async def setPort(self, path, kind, json):
        if kind == "read":
            data = (await call(self.client.read, f"secret/data/{path}")).data["data"]
            await call(self.client.write, f"secret/data/{path}", {"data": {**data, "port": json}})
        elif kind == "get":
            await call(self.kv.put, path, {**await call(self.kv.get, path), "port": json})
        else:
            await call(self.kv.put_many, {path: {**(await call(self.kv.get_many, [path]))[path], "port": json}})

    async def delete(self, path):
        await call(self.kv.delete, path)

    async def list(self, path):
        return await call(self.kv.list, path)

    async def versions(self, path):
        return len((await call(self.kv.metadata, path)).versions)

    async def read(self, path):
        return dict((await call(self.client.read, path)).data)

    async def write(self, path, json):
        await call(self.client.write, path, json.encode())

    async def patch(self, path, json):
        await call(self.client.patch, path, json.encode())

    async def remove(self, path):
        await call(self.client.delete, path)

    async def keys(self, path):
        return await call(self.client.list, path)

    async def transit(self, path, json):
        key, data = self.client.transit_key(path), json.encode()
        plaintext = await call(key.decrypt, await call(key.rewrap, await call(key.encrypt, data)))
        signature, hmac = await call(key.sign, data), await call(key.hmac, data)
        proofs = [(key.verify, data, signature), (key.verify_hmac, data, hmac), (key.verify, data * 2, signature)]
        return {"plaintext": plaintext.decode(), "valid": [await call(*proof) for proof in proofs]}

    async def watch(self, path):
        async def collect(events):
            try:
                while event := await call(anext if ASYNC else next, events):
                    text = "" if event.data is None else event.data.json.decode()
                    self.seen.append({"type": event.type, "version": event.version, "json": text})
            except strongroom.StrongroomError as error:
                self.seen.append({"type": error.code, "version": 0, "json": ""})

        self.watching = asyncio.create_task(collect(self.kv.watch(path, values=True)))

    async def events(self):
        return self.seen

    async def load(self, paths, options=None):
        async def collect(settings, seen):
            with contextlib.suppress(strongroom.OptionsError):
                while True:
                    seen.append(await call(settings.next, seen[-1]))

        options = {name.replace("applyRemovals", "apply_removals"): value for name, value in (options or {}).items()}
        self.loaded = await call(self.kv.settings, *paths, **options)
        self.states = [self.loaded.current]
        self.collecting = asyncio.create_task(collect(self.loaded, self.states))

    async def settings(self):
        current, seen = self.loaded.current, [dict(each) for each in self.states]
        printed = f"{self.loaded} {vars(self.loaded)} {current} {current.items()}"
        return {"values": dict(current), "kept": self.loaded.kept, "seen": seen, "printed": printed}

    async def unload(self):
        await call(self.loaded.close)
        await self.collecting

    async def lease(self, role):
        credential, leases = await call(self.db.credential, role), self.client.leases
        renewed = await call(leases.renew, credential.lease.id, 7200)
        found = await call(leases.lookup, credential.lease.id)
        await call(leases.revoke, credential.lease.id)
        return {"username": credential.username, "renewed": renewed.ttl, "found": found.ttl}

    async def keep(self, role, overlapMs, static=False):
        keep = self.db.rotating_static if static else self.db.rotating
        self.rotating = await enter(self.kept, keep(role, overlap=overlapMs / 1000))

    async def credential(self):
        current = self.rotating.current
        return {"user": current.username, "password": current.password, "lease": current.lease and current.lease.id}

    async def rotate(self):
        await call(self.rotating.rotate)

    async def release(self):
        await self.kept.aclose()

    async def pool(self, kind, url):
        self.kind = kind
        if kind == "psycopg":
            pool = strongroom.psycopg.AsyncConnectionPool if ASYNC else strongroom.psycopg.ConnectionPool
            self.connection = (await enter(self.kept, pool(self.rotating, url, min_size=2, open=False))).connection
        else:
            create = create_async_engine if ASYNC else sqlalchemy.create_engine
            engine = create(url.replace("postgresql:", "postgresql+psycopg:"))
            strongroom.sqlalchemy.attach(engine.sync_engine if ASYNC else engine, self.rotating)
            self.kept.push_async_callback(call, engine.dispose)
            self.connection = engine.connect

    async def query(self, sql):
        async with contextlib.AsyncExitStack() as stack:
            connection = await enter(stack, self.connection())
            if self.kind == "psycopg":
                return (await call((await call(connection.execute, sql)).fetchone))[0]
            return await call(connection.scalar, sqlalchemy.text(sql))

    async def print(self, path):
        secret, response = await call(self.kv.get, path), await call(self.client.read, f"secret/data/{path}")
        values = [self.client, self.kv, secret, secret.items(), response, self.rotating, self.rotating.current]
        return "\n".join(f"{value} {value!r} {getattr(value, '__dict__', '')}" for value in values)


async def answer(clients, id, op, client, **arguments):
    try:
        reply = {"result": await getattr(clients[client], op)(**arguments)}
    except strongroom.StrongroomError as error:
        reply = {"error": {"code": error.code, "message": str(error)}}
    except Exception as error:
        reply = {"error": {"code": "untyped", "message": repr(error)}}
    print(json.dumps({"id": id, **reply}), flush=True)


async def main():
    asyncio.get_running_loop().set_default_executor(concurrent.futures.ThreadPoolExecutor(512))
    clients, running = collections.defaultdict(Operations), set()
    while line := await asyncio.to_thread(sys.stdin.readline):
        running.add(task := asyncio.create_task(answer(clients, **json.loads(line))))
        task.add_done_callback(running.discard)
    os._exit(0)


asyncio.run(main())
