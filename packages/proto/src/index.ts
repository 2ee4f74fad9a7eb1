/** Generated messages and service descriptors of the wire, and what joins them to grpc-js. */

export type { DescMessage, DescMethod, DescService, MessageInitShape, MessageShape } from "@bufbuild/protobuf";
export { create, fromBinary, toBinary } from "@bufbuild/protobuf";
export { timestampDate, timestampFromMs } from "@bufbuild/protobuf/wkt";
export { BATCH_CALLS_MAX, BATCH_REQUEST_BYTES } from "./batch-limits.ts";
export { Health, HealthCheckResponse_ServingStatus as ServingStatus } from "./gen/grpc/health/v1/health_pb.ts";
export { ServerReflection } from "./gen/grpc/reflection/v1/reflection_pb.ts";
export type {
  CallRequest,
  CallResponse,
  JoinRequest,
  JoinResponse,
  Member,
} from "./gen/strongroom/cluster/v1/control_pb.ts";
export {
  CallRequestSchema,
  CallResponseSchema,
  ControlService,
  JoinRequestSchema,
  JoinResponseSchema,
  MemberSchema,
} from "./gen/strongroom/cluster/v1/control_pb.ts";
export {
  type BatchedCall,
  type BatchedResult,
  BatchService,
  type RunRequest,
  RunRequestSchema,
  type RunResponse,
  RunResponseSchema,
} from "./gen/strongroom/v1/batch_pb.ts";
export {
  type DatabaseCredentials,
  DatabaseCredentialsSchema,
  DatabaseService,
} from "./gen/strongroom/v1/database_pb.ts";
export type {
  DeleteRequest,
  DeleteResponse,
  GetError,
  GetManyRequest,
  GetManyResponse,
  GetMetadataRequest,
  GetMetadataResponse,
  GetRequest,
  GetResponse,
  GetResult,
  ListRequest,
  ListResponse,
  PutManyRequest,
  PutManyResponse,
  PutRequest,
  PutResponse,
  Version,
} from "./gen/strongroom/v1/kv_pb.ts";
export {
  DeleteResponseSchema,
  GetErrorSchema,
  GetManyResponseSchema,
  GetMetadataResponseSchema,
  GetResponseSchema,
  KvService,
  ListResponseSchema,
  PutManyResponseSchema,
  PutResponseSchema,
  VersionSchema,
} from "./gen/strongroom/v1/kv_pb.ts";
export { type Lease, LeaseSchema, LeaseService } from "./gen/strongroom/v1/lease_pb.ts";
export {
  type ExecuteRequest,
  type ExecuteResponse,
  LogicalService,
  Operation,
} from "./gen/strongroom/v1/logical_pb.ts";
export type {
  SealState,
  SealStatusRequest,
  SealStatusResponse,
  StatusRequest,
  StatusResponse,
  UnsealRequest,
  UnsealResponse,
  WatchCeremonyRequest,
  WatchCeremonyResponse,
} from "./gen/strongroom/v1/sys_pb.ts";
export {
  CeremonySchema,
  SealStateSchema,
  SealStatusResponseSchema,
  StatusResponseSchema,
  SysService,
  UnsealResponseSchema,
  WatchCeremonyResponseSchema,
} from "./gen/strongroom/v1/sys_pb.ts";
export { type TokenInfo, TokenInfoSchema, TokenService } from "./gen/strongroom/v1/token_pb.ts";
export { type SignatureOptions, TransitService } from "./gen/strongroom/v1/transit_pb.ts";
export type {
  Change,
  MonitorRequest,
  MonitorResponse,
  TailAuditRequest,
  TailAuditResponse,
  WatchRequest,
  WatchResponse,
} from "./gen/strongroom/v1/watch_pb.ts";
export {
  ChangeKind,
  MonitorResponseSchema,
  TailAuditResponseSchema,
  WatchResponseSchema,
  WatchService,
} from "./gen/strongroom/v1/watch_pb.ts";
export { GrpcClient, methodDefinition, methodName, serviceDefinition } from "./grpc.ts";
export { reflect } from "./reflection.ts";
export { serialize } from "./serialize.ts";
