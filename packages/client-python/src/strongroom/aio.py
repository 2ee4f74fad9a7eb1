"""The client for asyncio. Errors, options and results are those of `strongroom`."""

from ._client import Client
from ._database import Database, Rotating
from ._folder_settings import FolderSettings
from ._kv import KV
from ._leases import Leases
from ._transit import TransitKey

__all__ = ["KV", "Client", "Database", "FolderSettings", "Leases", "Rotating", "TransitKey"]
