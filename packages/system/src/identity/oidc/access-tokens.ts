/**
 * Access tokens of the OpenID Connect provider: the content, encrypted by the barrier. They only give access to
 * `userinfo`. No other endpoint accepts them, because they are not tokens of this server.
 */
import type { Barrier } from "@strongroom/barrier";
import { JsonRow } from "@strongroom/logical";
import { ByteReader, ByteWriter, ShortInputError, StrongroomError } from "@strongroom/runtime";
import { KEY_KIND, makeKey } from "@strongroom/storage";

export interface AccessGrant {
  readonly provider: string;
  readonly clientId: string;
  readonly entityId: string;
  readonly scopes: readonly string[];
  readonly expiresMs: number;
  /** The applied index that its creation has read. A token of 0.7.0 lacks it. */
  readonly issuedAt?: number;
}

const GRANT = new JsonRow<AccessGrant>("an access token", { version: 1 });
const PURPOSE = "oidc-access-token";
/** No row has this key: it binds the ciphertext to its purpose. */
const BOUND_TO = makeKey(KEY_KIND.index, Uint8Array.of(0x92));
const PREFIX = "hvo_access_";
const MAX_LENGTH = 8192;

export function sealAccessToken(barrier: Barrier, grant: AccessGrant): string {
  const { term, value } = barrier.sealValue(BOUND_TO, PURPOSE, GRANT.encode(grant));
  const sealed = new ByteWriter(4 + value.length).u32(term).raw(value).finish();
  return PREFIX + Buffer.from(sealed).toString("base64url");
}

/** Undefined for an expired token, and for any text that this cluster has not created. */
export function openAccessToken(barrier: Barrier, token: string, nowMs: number): AccessGrant | undefined {
  if (!token.startsWith(PREFIX) || token.length > MAX_LENGTH) return undefined;
  try {
    const reader = new ByteReader(Buffer.from(token.slice(PREFIX.length), "base64url"));
    const term = reader.u32();
    const opened = barrier.openValue(BOUND_TO, PURPOSE, { term, value: reader.raw(reader.remaining) });
    const grant = GRANT.decode(opened);
    return nowMs < grant.expiresMs ? grant : undefined;
  } catch (error) {
    if (error instanceof ShortInputError) return undefined;
    if (error instanceof StrongroomError && (error.code === "integrity" || error.code === "unknown_format")) {
      return undefined;
    }
    throw error;
  }
}
