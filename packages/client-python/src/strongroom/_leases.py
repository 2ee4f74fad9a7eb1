"""Leases of dynamic secrets."""

from ._session import Session
from ._types import Lease
from .v1 import lease_pb2 as pb


class Leases:
    """The leases of dynamic secrets."""

    def __init__(self, session: Session) -> None:
        self._call = session.call

    async def lookup(self, lease_id: str) -> Lease:
        """Returns the remaining lifetime of a lease."""
        request = pb.LookupLeaseRequest(lease_id=lease_id)
        return Lease._of((await self._call("LeaseService/LookupLease", request, pb.LookupLeaseResponse)).lease)

    async def renew(self, lease_id: str, ttl: int = 0) -> Lease:
        """Sets the seconds from now, up to the maximum TTL. The default is the original lifetime."""
        request = pb.RenewLeaseRequest(lease_id=lease_id, increment_seconds=ttl)
        return Lease._of((await self._call("LeaseService/RenewLease", request, pb.RenewLeaseResponse)).lease)

    async def revoke(self, lease_id: str) -> None:
        """Returns when the lease's credential is removed. An unknown lease counts as revoked."""
        await self._call("LeaseService/RevokeLease", pb.RevokeLeaseRequest(lease_id=lease_id), pb.RevokeLeaseResponse)
