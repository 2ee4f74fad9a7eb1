/** Refusals that exist only in gRPC. */
import { status } from "@grpc/grpc-js";
import { StrongroomError } from "@strongroom/runtime";

export type GrpcRefusalCode = "missing_token" | "bad_metadata" | "not_found" | "closing" | "bad_batch" | "cancelled";

export const GRPC_REFUSALS: Readonly<Record<GrpcRefusalCode, status>> = {
  missing_token: status.UNAUTHENTICATED,
  bad_metadata: status.INVALID_ARGUMENT,
  not_found: status.NOT_FOUND,
  closing: status.UNAVAILABLE,
  bad_batch: status.INVALID_ARGUMENT,
  cancelled: status.CANCELLED,
};

export class GrpcRefusal extends StrongroomError {
  readonly code: GrpcRefusalCode;

  constructor(code: GrpcRefusalCode, message: string) {
    super(message);
    this.code = code;
  }
}

/** The reason of a call's abort signal. One error serves all calls, because grpc-js cancels each call at its end. */
export const CANCELLED: GrpcRefusal = new GrpcRefusal("cancelled", "the client has cancelled the call");
