"""Reads all secrets of some folders as they were at one moment."""

from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass

from ._errors import NotFoundError, SettingsError, StrongroomError, UnavailableError
from ._setting_names import FolderSecret, texts_of
from ._types import Secret

#: The secrets of each folder, or the error with which the cluster has refused it.
type Reading = dict[str, list[FolderSecret] | StrongroomError]

#: The limit of one `get_many`.
_SECRETS_MAX = 1000
_TRIES_MAX = 10


@dataclass(frozen=True, slots=True)
class FolderReader:
    mount: str
    list_names: Callable[[str], Awaitable[list[str]]]
    read_many: Callable[[list[str]], Awaitable[dict[str, Secret | StrongroomError]]]

    async def read(self, folders: Sequence[str]) -> Reading:
        """Raises if the cluster is unavailable.

        A list is not part of the state that `read_many` reads. So the folders are listed again afterwards, and a name
        that is new repeats the read.
        """
        paths, _ = await self._list(folders)
        for _try in range(_TRIES_MAX):
            if len(paths) > _SECRETS_MAX:
                raise SettingsError(f"The folders have over {_SECRETS_MAX} secrets, which cannot be read as one state.")
            results = await self.read_many(sorted(paths))
            paths, reading = await self._list(folders)
            if paths <= results.keys():
                for path, result in results.items():
                    self._add(reading, path, result)
                return reading
        raise UnavailableError("the folders gained secrets during each read")

    async def _list(self, folders: Sequence[str]) -> tuple[set[str], Reading]:
        """Subfolders are left out: they are often alternatives, such as dev and prod."""
        paths: set[str] = set()
        reading: Reading = {}
        for folder in folders:
            try:
                paths |= {folder + name for name in await self.list_names(folder) if not name.endswith("/")}
                reading[folder] = []
            except StrongroomError as error:
                if error.retryable:
                    raise
                reading[folder] = error
        return paths, reading

    def _add(self, reading: Reading, path: str, result: Secret | StrongroomError) -> None:
        if isinstance(result, StrongroomError) and result.retryable:
            raise result
        secrets = reading[folder := folder_of(path)]
        if isinstance(secrets, StrongroomError) or isinstance(result, NotFoundError):  # A deleted one is still listed.
            return
        if isinstance(result, StrongroomError):
            reading[folder] = result
        else:
            secrets.append(FolderSecret(f"{self.mount}/{path}", path, result.version, texts_of(result.json)))


def folder_of(path: str) -> str:
    """Returns the folder of a path below the mount, with its slash. That of the mount itself is empty."""
    return path[: path.rfind("/") + 1]
