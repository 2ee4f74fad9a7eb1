"""The KV engine, version 2."""

import builtins
import contextlib
from collections.abc import AsyncGenerator, Iterable, Iterator, Mapping

from ._cache import SecretCache
from ._errors import NotFoundError, OptionsError, StrongroomError, missing, refusal, without_frames
from ._folder_reader import FolderReader
from ._folder_settings import FolderSettings
from ._reporter import Reporter, version_report
from ._session import Session, idempotency_key
from ._setting_names import Naming
from ._settings_state import SettingsRules
from ._types import Body, Event, Metadata, Secret, Version, encode
from ._watch import watch
from .v1 import kv_pb2, watch_pb2


class KV:
    """A mount of the KV engine, version 2."""

    def __init__(self, session: Session, reporter: Reporter, mount: str) -> None:
        self._session, self._reporter, self._mount = session, reporter, mount
        limits = session.settings.cache
        self._cache = None if limits is None else SecretCache(session, mount, limits, self._read)

    async def get(self, path: str) -> Secret:
        """Returns the newest version, from the cache if the client has one. Raises `NotFoundError` if there is none."""
        if self._cache is not None and (secret := self._cache.peek(path)) is not None:
            return secret
        try:
            secret = await (self._read(path) if self._cache is None else self._cache.load(path))
        except NotFoundError:
            self._report(path, None)
            raise
        self._report(path, secret)
        return secret

    async def get_version(self, path: str, version: int) -> Secret:
        """Reads one version from the cluster, or with 0 the newest. A consumer does not report it."""
        return await self._read(path, version)

    async def get_many(self, paths: Iterable[str]) -> dict[str, Secret | StrongroomError]:
        """Reads up to 1,000 secrets from the cluster, as they were at one moment. Each of them fails alone."""
        if isinstance(paths, str):
            raise OptionsError("get_many takes a list of paths, not one path")
        results = await self._read_many(paths)
        for path, result in results.items():
            if isinstance(result, Secret | NotFoundError):
                self._report(path, result if isinstance(result, Secret) else None)
        return results

    async def _read_many(self, paths: Iterable[str]) -> dict[str, Secret | StrongroomError]:
        request = kv_pb2.GetManyRequest(mount=self._mount, paths=paths)
        results: dict[str, Secret | StrongroomError] = {}
        if request.paths:
            for each in (await self._session.call("KvService/GetMany", request, kv_pb2.GetManyResponse)).results:
                if each.HasField("error"):
                    error = refusal(each.error.code, each.error.message)
                    results[each.path] = error._about("read", f"{self._mount}/data/{each.path}")
                else:
                    secret = _secret(each.secret)
                    results[each.path] = missing(self._mount, each.path) if secret is None else secret
        return results

    async def put(self, path: str, data: Body, *, cas: int | None = None) -> Version:
        """Writes a new version. With `cas`, the secret must have that version, or with 0 it must not exist."""
        request = kv_pb2.PutRequest(
            mount=self._mount, path=path, data=encode(data), cas=cas, request_id=idempotency_key()
        )
        with self._writing([path]):
            return Version._of((await self._session.call("KvService/Put", request, kv_pb2.PutResponse)).version)

    async def put_many(
        self, secrets: Mapping[str, Body], *, cas: Mapping[str, int] | None = None
    ) -> dict[str, Version]:
        """Writes up to 500 secrets, all or none. `cas` has the expected versions by path."""
        cas = cas or {}
        if cas.keys() - secrets.keys():
            raise OptionsError("cas names a path that is not written")
        writes = [kv_pb2.SecretWrite(path=path, data=encode(data), cas=cas.get(path)) for path, data in secrets.items()]
        if not writes:
            return {}
        request = kv_pb2.PutManyRequest(mount=self._mount, writes=writes, request_id=idempotency_key())
        with self._writing(paths := [write.path for write in writes]):
            reply = await self._session.call("KvService/PutMany", request, kv_pb2.PutManyResponse)
        return dict(zip(paths, map(Version._of, reply.versions), strict=True))

    async def delete(self, path: str, versions: Iterable[int] = ()) -> None:
        """Deletes the given versions, or else the newest one. They can be restored."""
        request = kv_pb2.DeleteRequest(mount=self._mount, path=path, versions=versions, request_id=idempotency_key())
        with self._writing([path]):
            await self._session.call("KvService/Delete", request, kv_pb2.DeleteResponse)

    async def list(self, path: str = "") -> builtins.list[str]:
        """Returns the names directly below a path. Those of folders end in a slash."""
        request = kv_pb2.ListRequest(mount=self._mount, path=path)
        return list((await self._session.call("KvService/List", request, kv_pb2.ListResponse)).keys)

    async def metadata(self, path: str) -> Metadata:
        """Returns the versions of a secret, including deleted ones."""
        request = kv_pb2.GetMetadataRequest(mount=self._mount, path=path)
        reply = await self._session.call("KvService/GetMetadata", request, kv_pb2.GetMetadataResponse)
        return Metadata(reply.current_version, list(map(Version._of, reply.versions)), dict(reply.custom_metadata))

    def watch(self, path: str = "", *, after: str = "", values: bool = False) -> AsyncGenerator[Event]:
        """Yields the changes of a secret and of those below it, each once and in order.

        The first event is a bookmark or a resync: read the secrets after it. The watch continues on other nodes and
        with new tokens. `after` is the revision of an earlier event, and `values` adds the data to each "put".
        """
        request = watch_pb2.WatchRequest(mount=self._mount, path=path, after=after, values=values)
        events = watch(self._session, request)
        return self._reporting(events) if values else events

    async def settings(
        self, *folders: str, prefix: str = "", upper: bool = False, override: bool = False, apply_removals: bool = False
    ) -> FolderSettings:
        """Loads the keys of all secrets in some folders, named as by `strongroom run`, and keeps them current.

        `prefix` comes before each name, and `upper` converts the names to upper case. With `override`, a later folder
        replaces the settings of an earlier one. A setting whose key is removed keeps its last value, unless
        `apply_removals` is set.

        Raises `SettingsError` if a folder has no secrets, or if its keys cannot become settings. Later failures are
        logged, and leave the last values.
        """
        if not folders or not all(isinstance(folder, str) for folder in folders):
            raise OptionsError("settings need at least one folder, each as an argument of its own")
        names = tuple(f"{folder.strip('/')}/".lstrip("/") for folder in folders)
        rules, reader = SettingsRules(names, Naming(prefix, upper, override), apply_removals), self._folder_reader()
        try:
            state = rules.first(self._mount, await reader.read(names))
        except StrongroomError as error:
            without_frames(error)
            raise
        return FolderSettings(self._session, self._reporter, reader, rules, state)._start()

    async def _inherit(self, other: FolderSettings) -> FolderSettings:
        """Continues the settings of a parent process, with the names that it has kept."""
        settings = FolderSettings(self._session, self._reporter, self._folder_reader(), other._rules, other._state)
        return await settings._resume()

    def _folder_reader(self) -> FolderReader:
        return FolderReader(self._mount, self.list, self._read_many)

    async def _reporting(self, events: AsyncGenerator[Event]) -> AsyncGenerator[Event]:
        async with contextlib.aclosing(events):
            async for event in events:
                if event.type == "delete":
                    self._report(event.path, None)
                elif event.data is not None and event.version:
                    self._reporter.hold(f"{self._mount}/data/{event.path}", {"version": event.version})
                yield event

    async def _read(self, path: str, version: int = 0) -> Secret:
        request = kv_pb2.GetRequest(mount=self._mount, path=path, version=version)
        if (secret := _secret(await self._session.call("KvService/Get", request, kv_pb2.GetResponse))) is None:
            raise missing(self._mount, path)
        return secret

    def _report(self, path: str, secret: Secret | None) -> None:
        if self._session.settings.consumer is None:
            return
        self._reporter.hold(f"{self._mount}/data/{path}", None if secret is None else version_report(secret.version))

    @contextlib.contextmanager
    def _writing(self, paths: Iterable[str]) -> Iterator[None]:
        succeeded = False
        try:
            yield
            succeeded = True
        finally:
            if self._cache is not None:
                for path in paths:
                    self._cache.written(path, succeeded=succeeded)


def _secret(response: kv_pb2.GetResponse) -> Secret | None:
    return Secret(response.data, Version._of(response.version)) if response.HasField("data") else None
