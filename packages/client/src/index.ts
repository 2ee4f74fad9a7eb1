/**
 * The client library: typed calls over gRPC to a cluster, with deadlines, and retries on other nodes that write only
 * once. Start with `StrongroomClient.connect`.
 */
export { StrongroomClient } from "./client.ts";
export type { CallErrorCode } from "./error-codes.ts";
export type { CallFailure } from "./errors.ts";
export {
  AbortedError,
  CallError,
  CheckAndSetError,
  ClientOptionsError,
  DiscoveryError,
  NotCommittedError,
  OutcomeUnknownError,
  PermissionDeniedError,
  ResponseError,
  SealedError,
  SettingsError,
  UnavailableError,
} from "./errors.ts";
export { ExactNumber } from "./exact-number.ts";
export type { Database } from "./services/database.ts";
export type { FolderSettings, SettingsOptions, SettingValues } from "./services/folder-settings.ts";
export type { Kv } from "./services/kv.ts";
export type { KeepOptions, KeptLease, Leases } from "./services/leases.ts";
export type { ApiResponse, Logical, RawResponse, RequestOptions } from "./services/logical.ts";
export type { RotatedCredentials, Rotating, RotatingOptions } from "./services/rotating.ts";
export type { Sys } from "./services/sys.ts";
export type { CreateTokenOptions, Tokens } from "./services/tokens.ts";
export type { CipherOptions, SignatureOptions, Transit } from "./services/transit.ts";
export { auth, type LoginMethods, type SecretSource } from "./session/login-methods.ts";
export type {
  CacheOptions,
  CallOptions,
  ConnectOptions,
  DatabaseCredentials,
  DeleteOptions,
  GetOptions,
  JsonObject,
  Lease,
  Leased,
  LoginMethod,
  LoginTools,
  NodeStatus,
  PutOptions,
  RetryOptions,
  SealState,
  Secret,
  SecretMetadata,
  SecretResult,
  SecretVersion,
  SecretWrite,
  TokenInfo,
  WatchEvent,
  WatchOptions,
  WriteOptions,
} from "./types.ts";
