/** Generated messages and service descriptors of the wire, and what joins them to grpc-js. */

export type { DescMessage, DescMethod, DescService, MessageInitShape, MessageShape } from "@bufbuild/protobuf";
export { create, fromBinary, toBinary } from "@bufbuild/protobuf";
export { timestampDate, timestampFromMs } from "@bufbuild/protobuf/wkt";
export { BATCH_CALLS_MAX, BATCH_REQUEST_BYTES } from "./batch-limits.ts";
export { Health, HealthCheckResponse_ServingStatus as ServingStatus } from "./gen/grpc/health/v1/health_pb.ts";
export { ServerReflection } from "./gen/grpc/reflection/v1/reflection_pb.ts";
export {
  type CallRequest,
  CallRequestSchema,
  type CallResponse,
  CallResponseSchema,
  ControlService,
  type JoinRequest,
  JoinRequestSchema,
  type JoinResponse,
  JoinResponseSchema,
  type Member,
  MemberSchema,
  type StreamedCall,
  type StreamedCallSchema,
  type StreamedReplySchema,
  type StreamRequest,
  type StreamResponse,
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
export {
  type DeleteRequest,
  type DeleteResponse,
  DeleteResponseSchema,
  type GetError,
  GetErrorSchema,
  type GetManyRequest,
  type GetManyResponse,
  GetManyResponseSchema,
  type GetMetadataRequest,
  type GetMetadataResponse,
  GetMetadataResponseSchema,
  type GetRequest,
  type GetResponse,
  GetResponseSchema,
  type GetResult,
  KvService,
  type ListRequest,
  type ListResponse,
  ListResponseSchema,
  type PutManyRequest,
  type PutManyResponse,
  PutManyResponseSchema,
  type PutRequest,
  type PutResponse,
  PutResponseSchema,
  type Version,
  VersionSchema,
} from "./gen/strongroom/v1/kv_pb.ts";
export { type Lease, LeaseSchema, LeaseService } from "./gen/strongroom/v1/lease_pb.ts";
export {
  type ExecuteRequest,
  type ExecuteResponse,
  LogicalService,
  Operation,
} from "./gen/strongroom/v1/logical_pb.ts";
export {
  CeremonySchema,
  type SealState,
  SealStateSchema,
  type SealStatusRequest,
  type SealStatusResponse,
  SealStatusResponseSchema,
  type StatusRequest,
  type StatusResponse,
  StatusResponseSchema,
  SysService,
  type UnsealRequest,
  type UnsealResponse,
  UnsealResponseSchema,
  type WatchCeremonyRequest,
  type WatchCeremonyResponse,
  WatchCeremonyResponseSchema,
} from "./gen/strongroom/v1/sys_pb.ts";
export { type TokenInfo, TokenInfoSchema, TokenService } from "./gen/strongroom/v1/token_pb.ts";
export { type SignatureOptions, TransitService } from "./gen/strongroom/v1/transit_pb.ts";
export {
  type Change,
  ChangeKind,
  type MonitorRequest,
  type MonitorResponse,
  MonitorResponseSchema,
  type TailAuditRequest,
  type TailAuditResponse,
  TailAuditResponseSchema,
  type WatchRequest,
  type WatchResponse,
  WatchResponseSchema,
  WatchService,
} from "./gen/strongroom/v1/watch_pb.ts";
export { GrpcClient, methodDefinition, methodName, serviceDefinition } from "./grpc.ts";
export { reflect } from "./reflection.ts";
export { serialize } from "./serialize.ts";
