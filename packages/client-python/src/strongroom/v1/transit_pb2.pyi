from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from collections.abc import Mapping as _Mapping
from typing import ClassVar as _ClassVar, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class EncryptRequest(_message.Message):
    __slots__ = ("mount", "key", "plaintext", "context", "associated_data", "key_version")
    MOUNT_FIELD_NUMBER: _ClassVar[int]
    KEY_FIELD_NUMBER: _ClassVar[int]
    PLAINTEXT_FIELD_NUMBER: _ClassVar[int]
    CONTEXT_FIELD_NUMBER: _ClassVar[int]
    ASSOCIATED_DATA_FIELD_NUMBER: _ClassVar[int]
    KEY_VERSION_FIELD_NUMBER: _ClassVar[int]
    mount: str
    key: str
    plaintext: bytes
    context: bytes
    associated_data: bytes
    key_version: int
    def __init__(self, mount: _Optional[str] = ..., key: _Optional[str] = ..., plaintext: _Optional[bytes] = ..., context: _Optional[bytes] = ..., associated_data: _Optional[bytes] = ..., key_version: _Optional[int] = ...) -> None: ...

class EncryptResponse(_message.Message):
    __slots__ = ("ciphertext", "key_version")
    CIPHERTEXT_FIELD_NUMBER: _ClassVar[int]
    KEY_VERSION_FIELD_NUMBER: _ClassVar[int]
    ciphertext: str
    key_version: int
    def __init__(self, ciphertext: _Optional[str] = ..., key_version: _Optional[int] = ...) -> None: ...

class DecryptRequest(_message.Message):
    __slots__ = ("mount", "key", "ciphertext", "context", "associated_data")
    MOUNT_FIELD_NUMBER: _ClassVar[int]
    KEY_FIELD_NUMBER: _ClassVar[int]
    CIPHERTEXT_FIELD_NUMBER: _ClassVar[int]
    CONTEXT_FIELD_NUMBER: _ClassVar[int]
    ASSOCIATED_DATA_FIELD_NUMBER: _ClassVar[int]
    mount: str
    key: str
    ciphertext: str
    context: bytes
    associated_data: bytes
    def __init__(self, mount: _Optional[str] = ..., key: _Optional[str] = ..., ciphertext: _Optional[str] = ..., context: _Optional[bytes] = ..., associated_data: _Optional[bytes] = ...) -> None: ...

class DecryptResponse(_message.Message):
    __slots__ = ("plaintext",)
    PLAINTEXT_FIELD_NUMBER: _ClassVar[int]
    plaintext: bytes
    def __init__(self, plaintext: _Optional[bytes] = ...) -> None: ...

class RewrapRequest(_message.Message):
    __slots__ = ("mount", "key", "ciphertext", "context", "associated_data", "key_version")
    MOUNT_FIELD_NUMBER: _ClassVar[int]
    KEY_FIELD_NUMBER: _ClassVar[int]
    CIPHERTEXT_FIELD_NUMBER: _ClassVar[int]
    CONTEXT_FIELD_NUMBER: _ClassVar[int]
    ASSOCIATED_DATA_FIELD_NUMBER: _ClassVar[int]
    KEY_VERSION_FIELD_NUMBER: _ClassVar[int]
    mount: str
    key: str
    ciphertext: str
    context: bytes
    associated_data: bytes
    key_version: int
    def __init__(self, mount: _Optional[str] = ..., key: _Optional[str] = ..., ciphertext: _Optional[str] = ..., context: _Optional[bytes] = ..., associated_data: _Optional[bytes] = ..., key_version: _Optional[int] = ...) -> None: ...

class RewrapResponse(_message.Message):
    __slots__ = ("ciphertext", "key_version")
    CIPHERTEXT_FIELD_NUMBER: _ClassVar[int]
    KEY_VERSION_FIELD_NUMBER: _ClassVar[int]
    ciphertext: str
    key_version: int
    def __init__(self, ciphertext: _Optional[str] = ..., key_version: _Optional[int] = ...) -> None: ...

class SignatureOptions(_message.Message):
    __slots__ = ("hash_algorithm", "signature_algorithm", "marshaling_algorithm", "prehashed", "context")
    HASH_ALGORITHM_FIELD_NUMBER: _ClassVar[int]
    SIGNATURE_ALGORITHM_FIELD_NUMBER: _ClassVar[int]
    MARSHALING_ALGORITHM_FIELD_NUMBER: _ClassVar[int]
    PREHASHED_FIELD_NUMBER: _ClassVar[int]
    CONTEXT_FIELD_NUMBER: _ClassVar[int]
    hash_algorithm: str
    signature_algorithm: str
    marshaling_algorithm: str
    prehashed: bool
    context: bytes
    def __init__(self, hash_algorithm: _Optional[str] = ..., signature_algorithm: _Optional[str] = ..., marshaling_algorithm: _Optional[str] = ..., prehashed: _Optional[bool] = ..., context: _Optional[bytes] = ...) -> None: ...

class SignRequest(_message.Message):
    __slots__ = ("mount", "key", "input", "options", "key_version")
    MOUNT_FIELD_NUMBER: _ClassVar[int]
    KEY_FIELD_NUMBER: _ClassVar[int]
    INPUT_FIELD_NUMBER: _ClassVar[int]
    OPTIONS_FIELD_NUMBER: _ClassVar[int]
    KEY_VERSION_FIELD_NUMBER: _ClassVar[int]
    mount: str
    key: str
    input: bytes
    options: SignatureOptions
    key_version: int
    def __init__(self, mount: _Optional[str] = ..., key: _Optional[str] = ..., input: _Optional[bytes] = ..., options: _Optional[_Union[SignatureOptions, _Mapping]] = ..., key_version: _Optional[int] = ...) -> None: ...

class SignResponse(_message.Message):
    __slots__ = ("signature", "key_version")
    SIGNATURE_FIELD_NUMBER: _ClassVar[int]
    KEY_VERSION_FIELD_NUMBER: _ClassVar[int]
    signature: str
    key_version: int
    def __init__(self, signature: _Optional[str] = ..., key_version: _Optional[int] = ...) -> None: ...

class HmacRequest(_message.Message):
    __slots__ = ("mount", "key", "input", "hash_algorithm", "key_version")
    MOUNT_FIELD_NUMBER: _ClassVar[int]
    KEY_FIELD_NUMBER: _ClassVar[int]
    INPUT_FIELD_NUMBER: _ClassVar[int]
    HASH_ALGORITHM_FIELD_NUMBER: _ClassVar[int]
    KEY_VERSION_FIELD_NUMBER: _ClassVar[int]
    mount: str
    key: str
    input: bytes
    hash_algorithm: str
    key_version: int
    def __init__(self, mount: _Optional[str] = ..., key: _Optional[str] = ..., input: _Optional[bytes] = ..., hash_algorithm: _Optional[str] = ..., key_version: _Optional[int] = ...) -> None: ...

class HmacResponse(_message.Message):
    __slots__ = ("hmac",)
    HMAC_FIELD_NUMBER: _ClassVar[int]
    hmac: str
    def __init__(self, hmac: _Optional[str] = ...) -> None: ...

class VerifyRequest(_message.Message):
    __slots__ = ("mount", "key", "input", "options", "signature", "hmac")
    MOUNT_FIELD_NUMBER: _ClassVar[int]
    KEY_FIELD_NUMBER: _ClassVar[int]
    INPUT_FIELD_NUMBER: _ClassVar[int]
    OPTIONS_FIELD_NUMBER: _ClassVar[int]
    SIGNATURE_FIELD_NUMBER: _ClassVar[int]
    HMAC_FIELD_NUMBER: _ClassVar[int]
    mount: str
    key: str
    input: bytes
    options: SignatureOptions
    signature: str
    hmac: str
    def __init__(self, mount: _Optional[str] = ..., key: _Optional[str] = ..., input: _Optional[bytes] = ..., options: _Optional[_Union[SignatureOptions, _Mapping]] = ..., signature: _Optional[str] = ..., hmac: _Optional[str] = ...) -> None: ...

class VerifyResponse(_message.Message):
    __slots__ = ("valid",)
    VALID_FIELD_NUMBER: _ClassVar[int]
    valid: bool
    def __init__(self, valid: _Optional[bool] = ...) -> None: ...
