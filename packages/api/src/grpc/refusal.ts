/** The gRPC status of an error. */
import { Metadata, status } from "@grpc/grpc-js";
import type { Logger } from "@strongroom/runtime";
import { wireStatus } from "../status.ts";
import { GRPC_REFUSALS, GrpcRefusal } from "./errors.ts";

/** Trailing metadata with the error's stable code. */
export const CODE_METADATA = "strongroom-code";
export const SUBCODE_METADATA = "strongroom-subcode";
/** Trailing metadata with the request id, under which the audit records the call. */
const REQUEST_ID_METADATA = "strongroom-request-id";

export interface RefusalStatus {
  readonly code: status;
  readonly details: string;
  readonly metadata: Metadata;
}

/** Returns the code and text from the error table, and logs internal errors. */
export function refusalStatus(error: Error, id: string, logger: Logger): RefusalStatus {
  const { code, subcode, grpc, text } =
    error instanceof GrpcRefusal
      ? { code: error.code, subcode: undefined, grpc: GRPC_REFUSALS[error.code], text: error.message }
      : wireStatus(error);
  if (grpc === status.INTERNAL || grpc === status.DATA_LOSS) {
    logger.error("a call failed", { request: id, code, error });
  }
  const metadata = requestIdMetadata(id);
  metadata.set(CODE_METADATA, code);
  if (subcode !== undefined) metadata.set(SUBCODE_METADATA, subcode);
  return { code: grpc, details: text, metadata };
}

/** The trailing metadata that every call ends with. */
export function requestIdMetadata(id: string): Metadata {
  const metadata = new Metadata();
  metadata.set(REQUEST_ID_METADATA, id);
  return metadata;
}
