"""Encryption and signatures with the keys of the transit engine."""

from ._session import Session
from .v1 import transit_pb2 as pb


class TransitKey:
    """A key of the transit engine. Methods with a `version` use the latest one by default."""

    def __init__(self, session: Session, mount: str, name: str, options: pb.SignatureOptions) -> None:
        self._call, self._mount, self._name, self._options = session.call, mount, name, options

    async def encrypt(self, plaintext: bytes, *, associated_data: bytes = b"", version: int = 0) -> str:
        """Returns a ciphertext that names the key's version."""
        request = pb.EncryptRequest(plaintext=plaintext, associated_data=associated_data, key_version=version)
        request.mount, request.key, request.context = self._mount, self._name, self._options.context
        return (await self._call("TransitService/Encrypt", request, pb.EncryptResponse)).ciphertext

    async def decrypt(self, ciphertext: str, *, associated_data: bytes = b"") -> bytes:
        """Returns the plaintext of a ciphertext."""
        request = pb.DecryptRequest(ciphertext=ciphertext, associated_data=associated_data)
        request.mount, request.key, request.context = self._mount, self._name, self._options.context
        return (await self._call("TransitService/Decrypt", request, pb.DecryptResponse)).plaintext

    async def rewrap(self, ciphertext: str, *, associated_data: bytes = b"", version: int = 0) -> str:
        """Encrypts a ciphertext's data with another version of the key, without revealing it."""
        request = pb.RewrapRequest(ciphertext=ciphertext, associated_data=associated_data, key_version=version)
        request.mount, request.key, request.context = self._mount, self._name, self._options.context
        return (await self._call("TransitService/Rewrap", request, pb.RewrapResponse)).ciphertext

    async def sign(self, data: bytes, *, version: int = 0) -> str:
        """Returns the signature of the data."""
        request = pb.SignRequest(input=data, options=self._options, key_version=version)
        request.mount, request.key = self._mount, self._name
        return (await self._call("TransitService/Sign", request, pb.SignResponse)).signature

    async def verify(self, data: bytes, signature: str) -> bool:
        """Returns whether the signature is valid for the data."""
        return await self._verify(pb.VerifyRequest(input=data, signature=signature, options=self._options))

    async def hmac(self, data: bytes, *, version: int = 0) -> str:
        """Returns the HMAC of the data."""
        request = pb.HmacRequest(input=data, hash_algorithm=self._options.hash_algorithm, key_version=version)
        request.mount, request.key = self._mount, self._name
        return (await self._call("TransitService/Hmac", request, pb.HmacResponse)).hmac

    async def verify_hmac(self, data: bytes, hmac: str) -> bool:
        """Returns whether the HMAC is valid for the data."""
        return await self._verify(pb.VerifyRequest(input=data, hmac=hmac, options=self._options))

    async def _verify(self, request: pb.VerifyRequest) -> bool:
        request.mount, request.key = self._mount, self._name
        return (await self._call("TransitService/Verify", request, pb.VerifyResponse)).valid
