from strongroom.v1 import lease_pb2 as _lease_pb2
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from collections.abc import Mapping as _Mapping
from typing import ClassVar as _ClassVar, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class DatabaseCredentials(_message.Message):
    __slots__ = ("username", "password", "private_key", "client_certificate")
    USERNAME_FIELD_NUMBER: _ClassVar[int]
    PASSWORD_FIELD_NUMBER: _ClassVar[int]
    PRIVATE_KEY_FIELD_NUMBER: _ClassVar[int]
    CLIENT_CERTIFICATE_FIELD_NUMBER: _ClassVar[int]
    username: str
    password: str
    private_key: str
    client_certificate: str
    def __init__(self, username: _Optional[str] = ..., password: _Optional[str] = ..., private_key: _Optional[str] = ..., client_certificate: _Optional[str] = ...) -> None: ...

class GenerateCredentialsRequest(_message.Message):
    __slots__ = ("mount", "role")
    MOUNT_FIELD_NUMBER: _ClassVar[int]
    ROLE_FIELD_NUMBER: _ClassVar[int]
    mount: str
    role: str
    def __init__(self, mount: _Optional[str] = ..., role: _Optional[str] = ...) -> None: ...

class GenerateCredentialsResponse(_message.Message):
    __slots__ = ("credentials", "lease")
    CREDENTIALS_FIELD_NUMBER: _ClassVar[int]
    LEASE_FIELD_NUMBER: _ClassVar[int]
    credentials: DatabaseCredentials
    lease: _lease_pb2.Lease
    def __init__(self, credentials: _Optional[_Union[DatabaseCredentials, _Mapping]] = ..., lease: _Optional[_Union[_lease_pb2.Lease, _Mapping]] = ...) -> None: ...

class GetStaticCredentialsRequest(_message.Message):
    __slots__ = ("mount", "role")
    MOUNT_FIELD_NUMBER: _ClassVar[int]
    ROLE_FIELD_NUMBER: _ClassVar[int]
    mount: str
    role: str
    def __init__(self, mount: _Optional[str] = ..., role: _Optional[str] = ...) -> None: ...

class GetStaticCredentialsResponse(_message.Message):
    __slots__ = ("credentials", "ttl_seconds")
    CREDENTIALS_FIELD_NUMBER: _ClassVar[int]
    TTL_SECONDS_FIELD_NUMBER: _ClassVar[int]
    credentials: DatabaseCredentials
    ttl_seconds: int
    def __init__(self, credentials: _Optional[_Union[DatabaseCredentials, _Mapping]] = ..., ttl_seconds: _Optional[int] = ...) -> None: ...
