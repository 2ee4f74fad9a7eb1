"""Makes settings of what was read from some folders, as `strongroom run` makes variables."""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field, replace

from ._errors import SettingsError, StrongroomError, without_frames
from ._folder_reader import Reading
from ._reporter import Report, version_report
from ._setting_names import FolderSecret, Naming, Supplied


@dataclass(frozen=True, slots=True)
class SettingsState:
    supply: dict[str, Supplied]
    #: The secrets that are in use, by their folder.
    secrets: dict[str, list[FolderSecret]]
    #: The reasons for which folders keep their earlier secrets.
    failures: list[StrongroomError] = field(default_factory=list)

    @property
    def kept(self) -> list[str]:
        return sorted(name for name, each in self.supply.items() if each.is_kept)

    def reports(self, mount: str) -> Iterator[tuple[str, Report]]:
        """Yields what a consumer reports. That of a folder is empty."""
        for folder, secrets in self.secrets.items():
            yield f"{mount}/data/{folder}", {}
            for secret in secrets:
                yield f"{mount}/data/{secret.name}", version_report(secret.version)
        for secret in (self.supply[name].secret for name in self.kept):
            yield f"{mount}/data/{secret.name}", version_report(secret.version) | {"kept": True}


@dataclass(frozen=True, slots=True)
class SettingsRules:
    #: Each is empty or ends in a slash.
    folders: tuple[str, ...]
    naming: Naming
    apply_removals: bool

    def first(self, mount: str, reading: Reading) -> SettingsState:
        """Raises the error of a folder that was refused, and `SettingsError`."""
        state = self._combine(reading)
        for folder, secrets in state.secrets.items():
            if not secrets:
                raise SettingsError(f"{mount}/{folder} has no secrets. Subfolders are not read.")
        return state

    def next(self, last: SettingsState, reading: Reading) -> SettingsState:
        """A folder whose new secrets cannot be used keeps its last ones, and stops no other."""
        try:
            state = self._combine(reading)
        except StrongroomError:
            state = self._take_what_fits(last, reading)
        for name, held in () if self.apply_removals else last.supply.items():
            if name not in state.supply or _outranks(held, state.supply[name]):
                state.supply[name] = replace(held, is_kept=True)
        return state

    def _take_what_fits(self, last: SettingsState, reading: Reading) -> SettingsState:
        """Takes the new folders one at a time.

        One may fit only after another, as when a key has moved between them, so each round that takes one is followed
        by another.
        """
        state, left = self._combine(last.secrets), list(reading)
        while True:
            failures: dict[str, StrongroomError] = {}
            for folder in left:
                try:
                    state = self._combine({**state.secrets, folder: reading[folder]})
                except StrongroomError as error:
                    failures[folder] = without_frames(error)
            if len(failures) == len(left):
                return replace(state, failures=list(failures.values()))
            left = list(failures)

    def _combine(self, reading: Mapping[str, list[FolderSecret] | StrongroomError]) -> SettingsState:
        usable: dict[str, list[FolderSecret]] = {}
        for folder, secrets in reading.items():
            if isinstance(secrets, StrongroomError):
                raise secrets
            usable[folder] = secrets
        return SettingsState(self.naming.combine([usable[folder] for folder in self.folders]), usable)


def _outranks(held: Supplied, fresh: Supplied) -> bool:
    """Whether only a value of lower precedence is left for a name, such as that of common/ for one of prod/.

    The name has then vanished. One that has moved to another secret has not.
    """
    has_moved = fresh.secret.path == held.secret.path or (fresh.is_exclusive and held.is_exclusive)
    return not has_moved and fresh.rank < held.rank
