"""Turns the secrets of folders into settings. These are the rules of `strongroom run`."""

import json
import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field

from ._code_variables import CODE_VARIABLES
from ._errors import SettingsError
from ._types import Version

_NPM_SETTING = re.compile(r"(?i)p?npm_config_(?!(?:_auth|_authtoken|token|loglevel|production)$)")
_REMEDY = "Rename one key. Between folders, the option override lets the later one apply."


@dataclass(frozen=True, slots=True)
class FolderSecret:
    #: Begins with the mount.
    path: str
    #: The path below the mount.
    name: str
    version: Version
    #: The text of each key's value.
    data: Mapping[str, str] = field(repr=False)


@dataclass(frozen=True, slots=True)
class Supplied:
    """The value of a name, and where it has come from."""

    value: str = field(repr=False)
    secret: FolderSecret
    #: Of two suppliers of a name, the one with the higher rank applies.
    rank: int
    #: Whether it clashes with another exclusive supplier of the name, so that it can never have been hidden by one.
    is_exclusive: bool = False
    #: Whether the secret no longer has the name.
    is_kept: bool = False


@dataclass(frozen=True, slots=True)
class Naming:
    prefix: str
    upper: bool
    override: bool

    def combine(self, folders: Sequence[Sequence[FolderSecret]]) -> dict[str, Supplied]:
        """Raises `SettingsError` if the keys cannot become settings."""
        offers: list[tuple[str, Supplied]] = []
        origins: dict[str, str] = {}
        # Any number of secrets may have the key "value", because each of them also has a setting of its own.
        shared = self._name_of("value")
        for at, secrets in enumerate(folders):
            # With override, a default beats the keys of earlier folders. Without it, every key beats every default.
            rank_of_keys, rank_of_defaults = 2 * at + 1, 2 * at if self.override else at - len(folders)
            if self.override:
                origins.clear()
            for secret in secrets:
                keys, defaults = self._settings_in(secret)
                offers += [(name, Supplied(value, secret, rank_of_defaults)) for name, value in defaults.items()]
                for name, value in keys.items():
                    if origins.setdefault(name, secret.path) != secret.path and name != shared:
                        raise SettingsError(f"{origins[name]} and {secret.path} both set {name}. {_REMEDY}")
                    offers.append((name, Supplied(value, secret, rank_of_keys, not self.override)))
        supply = dict(sorted(offers, key=lambda offer: offer[1].rank))
        # Programs copy their settings into the environment.
        for name, each in supply.items():
            if _loads_code(name, each.value):
                raise SettingsError(
                    f"{each.secret.path} has a key for {name}, which can change the program that runs. "
                    "Rename it, or set a prefix."
                )
        return supply

    def _settings_in(self, secret: FolderSecret) -> tuple[dict[str, str], dict[str, str]]:
        """Returns the settings of a secret's keys, and its defaults.

        A lone key "value" stands for the name of the secret. Beside other keys, it gives that name a default.
        """
        if "value" not in secret.data:
            return self._settings_of(secret.data), {}
        named = self._settings_of({secret.path.rpartition("/")[2]: secret.data["value"]})
        if len(secret.data) == 1:
            return named, {}
        return self._settings_of(secret.data), {
            name: text for name, text in named.items() if not _loads_code(name, text)
        }

    def _name_of(self, key: str) -> str:
        # The command writes one underscore for each unit of UTF-16.
        name = re.sub(r"[^A-Za-z0-9_]", lambda found: "__" if ord(found[0]) > 0xFFFF else "_", self.prefix + key)
        name = f"_{name}" if not name or name[0].isdigit() else name
        return name.upper() if self.upper else name

    def _settings_of(self, data: Mapping[str, str]) -> dict[str, str]:
        keys: dict[str, str] = {}
        for key, value in data.items():
            if (name := self._name_of(key)) in keys:
                raise SettingsError(f"The keys {_json(keys[name])} and {_json(key)} both become {name}.")
            if "\0" in value:
                raise SettingsError(f"The value for {name} contains a NUL character, which a variable cannot contain.")
            keys[name] = key
        return {name: data[key] for name, key in keys.items()}


class _Number(str):
    """A number as JSON has it."""

    __slots__ = ()


def texts_of(data: bytes) -> dict[str, str]:
    """Returns the text of each member: strings and numbers unchanged, objects and lists as JSON, null as no text."""
    members = json.loads(data, parse_float=_Number, parse_int=_Number)
    return {
        key: "" if value is None else str(value) if isinstance(value, str) else _json(value)
        for key, value in members.items()
    }


def _json(value: object) -> str:
    if isinstance(value, dict):
        return "{" + ",".join(f"{_json(name)}:{_json(member)}" for name, member in value.items()) + "}"
    if isinstance(value, list):
        return "[" + ",".join(map(_json, value)) + "]"
    return value if isinstance(value, _Number) else json.dumps(value, ensure_ascii=False)


def _loads_code(name: str, value: str) -> bool:
    """Whether a program with this variable in its environment may run code that the value chooses."""
    if name in ("ENV", "BROWSER"):
        return not re.fullmatch(r"[\w.-]*", value, re.ASCII)
    return bool(_NPM_SETTING.match(name)) or any(_matches(pattern, name) for pattern in CODE_VARIABLES)


def _matches(pattern: str, name: str) -> bool:
    start, star, end = pattern.partition("*")
    return name.startswith(start) and name.endswith(end) if star else name == pattern
