import datetime

from google.protobuf import timestamp_pb2 as _timestamp_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from collections.abc import Iterable as _Iterable, Mapping as _Mapping
from typing import ClassVar as _ClassVar, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class TokenInfo(_message.Message):
    __slots__ = ("accessor", "policies", "metadata", "ttl_seconds", "renewable", "entity_id", "type", "orphan", "num_uses")
    class MetadataEntry(_message.Message):
        __slots__ = ("key", "value")
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    ACCESSOR_FIELD_NUMBER: _ClassVar[int]
    POLICIES_FIELD_NUMBER: _ClassVar[int]
    METADATA_FIELD_NUMBER: _ClassVar[int]
    TTL_SECONDS_FIELD_NUMBER: _ClassVar[int]
    RENEWABLE_FIELD_NUMBER: _ClassVar[int]
    ENTITY_ID_FIELD_NUMBER: _ClassVar[int]
    TYPE_FIELD_NUMBER: _ClassVar[int]
    ORPHAN_FIELD_NUMBER: _ClassVar[int]
    NUM_USES_FIELD_NUMBER: _ClassVar[int]
    accessor: str
    policies: _containers.RepeatedScalarFieldContainer[str]
    metadata: _containers.ScalarMap[str, str]
    ttl_seconds: int
    renewable: bool
    entity_id: str
    type: str
    orphan: bool
    num_uses: int
    def __init__(self, accessor: _Optional[str] = ..., policies: _Optional[_Iterable[str]] = ..., metadata: _Optional[_Mapping[str, str]] = ..., ttl_seconds: _Optional[int] = ..., renewable: _Optional[bool] = ..., entity_id: _Optional[str] = ..., type: _Optional[str] = ..., orphan: _Optional[bool] = ..., num_uses: _Optional[int] = ...) -> None: ...

class CreateTokenRequest(_message.Message):
    __slots__ = ("role", "policies", "metadata", "ttl_seconds", "explicit_max_ttl_seconds", "renewable", "num_uses", "type", "display_name", "no_default_policy", "request_id")
    class MetadataEntry(_message.Message):
        __slots__ = ("key", "value")
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    ROLE_FIELD_NUMBER: _ClassVar[int]
    POLICIES_FIELD_NUMBER: _ClassVar[int]
    METADATA_FIELD_NUMBER: _ClassVar[int]
    TTL_SECONDS_FIELD_NUMBER: _ClassVar[int]
    EXPLICIT_MAX_TTL_SECONDS_FIELD_NUMBER: _ClassVar[int]
    RENEWABLE_FIELD_NUMBER: _ClassVar[int]
    NUM_USES_FIELD_NUMBER: _ClassVar[int]
    TYPE_FIELD_NUMBER: _ClassVar[int]
    DISPLAY_NAME_FIELD_NUMBER: _ClassVar[int]
    NO_DEFAULT_POLICY_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    role: str
    policies: _containers.RepeatedScalarFieldContainer[str]
    metadata: _containers.ScalarMap[str, str]
    ttl_seconds: int
    explicit_max_ttl_seconds: int
    renewable: bool
    num_uses: int
    type: str
    display_name: str
    no_default_policy: bool
    request_id: str
    def __init__(self, role: _Optional[str] = ..., policies: _Optional[_Iterable[str]] = ..., metadata: _Optional[_Mapping[str, str]] = ..., ttl_seconds: _Optional[int] = ..., explicit_max_ttl_seconds: _Optional[int] = ..., renewable: _Optional[bool] = ..., num_uses: _Optional[int] = ..., type: _Optional[str] = ..., display_name: _Optional[str] = ..., no_default_policy: _Optional[bool] = ..., request_id: _Optional[str] = ...) -> None: ...

class CreateTokenResponse(_message.Message):
    __slots__ = ("token", "info", "warnings")
    TOKEN_FIELD_NUMBER: _ClassVar[int]
    INFO_FIELD_NUMBER: _ClassVar[int]
    WARNINGS_FIELD_NUMBER: _ClassVar[int]
    token: str
    info: TokenInfo
    warnings: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, token: _Optional[str] = ..., info: _Optional[_Union[TokenInfo, _Mapping]] = ..., warnings: _Optional[_Iterable[str]] = ...) -> None: ...

class LookupSelfRequest(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class LookupSelfResponse(_message.Message):
    __slots__ = ("info", "expire_time")
    INFO_FIELD_NUMBER: _ClassVar[int]
    EXPIRE_TIME_FIELD_NUMBER: _ClassVar[int]
    info: TokenInfo
    expire_time: _timestamp_pb2.Timestamp
    def __init__(self, info: _Optional[_Union[TokenInfo, _Mapping]] = ..., expire_time: _Optional[_Union[datetime.datetime, _timestamp_pb2.Timestamp, _Mapping]] = ...) -> None: ...

class RenewSelfRequest(_message.Message):
    __slots__ = ("increment_seconds",)
    INCREMENT_SECONDS_FIELD_NUMBER: _ClassVar[int]
    increment_seconds: int
    def __init__(self, increment_seconds: _Optional[int] = ...) -> None: ...

class RenewSelfResponse(_message.Message):
    __slots__ = ("info", "warnings")
    INFO_FIELD_NUMBER: _ClassVar[int]
    WARNINGS_FIELD_NUMBER: _ClassVar[int]
    info: TokenInfo
    warnings: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, info: _Optional[_Union[TokenInfo, _Mapping]] = ..., warnings: _Optional[_Iterable[str]] = ...) -> None: ...

class RevokeSelfRequest(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class RevokeSelfResponse(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...
