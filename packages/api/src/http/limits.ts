/**
 * Limits of a request, in bytes unless the name says otherwise. A listener's configuration can change some of them.
 * `json/limits.ts` in `@strongroom/logical` has those of a body's contents.
 */
import { DEFAULT_JSON_LIMITS, UNAUTHENTICATED_JSON_LIMITS } from "@strongroom/logical";

const KIB = 1024;
const MIB: number = 1024 * KIB;

/** Bodies up to this length are read before the client's token is checked. */
export const SMALL_BODY_BYTES: number = UNAUTHENTICATED_JSON_LIMITS.maxBytes;
/** Longest body of an HTTP request (`max_request_size`). */
export const DEFAULT_REQUEST_BYTES: number = DEFAULT_JSON_LIMITS.maxBytes;
/** Longest message of a gRPC request. */
export const GRPC_REQUEST_BYTES: number = 4 * MIB;
/** Longest message of a gRPC response. */
export const GRPC_RESPONSE_BYTES: number = 64 * MIB;

/** Longest response that waits for its client without counting against the client's share of the memory. */
export const SMALL_RESPONSE_BYTES: number = 4 * KIB;
/** Requests that may wait on one connection for the responses before them. */
export const PIPELINED_REQUESTS = 100;

/** All headers of a request together. The launcher sets the same limit for Node. */
export const HEADER_BYTES: number = 16 * KIB;
export const HEADER_COUNT = 200;
export const TOKEN_BYTES: number = 8 * KIB;

/** Path after `/v1/`, decoded. */
export const PATH_BYTES: number = 4 * KIB;
export const PATH_SEGMENTS = 64;
export const QUERY_PARAMETERS = 128;
