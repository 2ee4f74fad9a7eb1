/**
 * Reads the client's token and namespace from a call's metadata. Both may appear only once: of two values, a proxy
 * might forward either.
 */
import type { Metadata } from "@grpc/grpc-js";
import { latin1 } from "@strongroom/runtime";
import type { ForwardedFor } from "../forwarded-for.ts";
import { namespacePath } from "../namespace.ts";
import { GrpcRefusal } from "./errors.ts";

const TOKEN = "x-vault-token";
const NAMESPACE = "x-vault-namespace";
const WRAP_TTL = "x-vault-wrap-ttl";
/** HTTP/2 joins repeated headers with commas, so a token cannot contain one. */
const TOKEN_FORM = /^[\x21-\x2b\x2d-\x7e]{1,8192}$/;

/** Returns the token. Throws `GrpcRefusal`. */
export function tokenOf(metadata: Metadata): Uint8Array {
  const token = optionalTokenOf(metadata);
  if (token === undefined) throw new GrpcRefusal("missing_token", `the call has no token: set the metadata "${TOKEN}"`);
  return token;
}

/** Returns the token as it was sent, or "". Never throws. */
export function uncheckedTokenOf(metadata: Metadata): string {
  return String(metadata.get(TOKEN)[0] ?? "");
}

/** Returns the token, if the call has one. Throws `GrpcRefusal`. */
export function optionalTokenOf(metadata: Metadata): Uint8Array | undefined {
  const token = once(metadata, TOKEN);
  if (token === undefined || token === "") return undefined;
  if (!TOKEN_FORM.test(token)) {
    throw new GrpcRefusal("bad_metadata", `the metadata "${TOKEN}" is not a valid token`);
  }
  return latin1(token);
}

/** Returns the namespace without surrounding slashes; empty for the root namespace. Throws `GrpcRefusal`. */
export function namespaceOf(metadata: Metadata): string {
  const path = namespacePath(once(metadata, NAMESPACE) ?? "");
  if (path === undefined) throw new GrpcRefusal("bad_metadata", `the metadata "${NAMESPACE}" is not a namespace path`);
  return path;
}

/** Returns the address of the client, for which `peer` may be a proxy. Throws `GrpcRefusal`. */
export function addressOf(metadata: Metadata, peer: string, forwardedFor: ForwardedFor): string {
  const client = forwardedFor.client(peer, metadata.get("x-forwarded-for").map(String));
  if ("refusal" in client) throw new GrpcRefusal("bad_metadata", client.refusal);
  return client.address;
}

/**
 * Refuses the header for response wrapping, which typed responses cannot carry: the client must not receive the
 * secret unwrapped. Throws `GrpcRefusal`.
 */
export function refuseWrapping(metadata: Metadata): void {
  const requested = metadata.get(WRAP_TTL).some((value) => value !== "" && value !== "0");
  if (requested)
    throw new GrpcRefusal("bad_metadata", `the metadata "${WRAP_TTL}" is not supported: use LogicalService`);
}

function once(metadata: Metadata, name: string): string | undefined {
  const values = metadata.get(name);
  if (values.length > 1) throw new GrpcRefusal("bad_metadata", `the metadata "${name}" may be sent only once`);
  return values[0]?.toString();
}
