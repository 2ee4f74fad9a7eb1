/**
 * A join token: a string that an operator copies from a running cluster to a new node. It contains the cluster's
 * addresses, the fingerprint by which the node recognises the cluster, and a secret that is valid for one node and ten
 * minutes. The cluster stores no part of it: its row is stored under a keyed hash of id and secret.
 */
import { createHash } from "node:crypto";
import type { Entropy } from "@strongroom/runtime";
import {
  assert,
  ByteReader,
  ByteWriter,
  concatBytes,
  copyBytes,
  equalBytes,
  fromHex,
  fromUtf8,
  Networks,
  StrongroomError,
  toHex,
  utf8,
} from "@strongroom/runtime";
import { KEY_KIND, makeKey } from "@strongroom/storage";
import { decodeIfValid } from "../state/private-row.ts";
import { parseHostPort } from "../transport/address.ts";

/** The string is not a join token, or is damaged. The message never quotes it. */
export class JoinTokenError extends StrongroomError {
  readonly code = "bad_join_token";
}

export interface JoinToken {
  /** Cluster addresses of nodes that can serve the join, in the order to try them; one to `MAX_ADDRESSES`. */
  readonly addresses: readonly string[];
  /** SHA-256 of the cluster CA's DER, lower-case hex. */
  readonly caFingerprint: string;
  /** 16 bytes; identifies the token in logs and audit. */
  readonly id: Uint8Array;
  /** 32 bytes. */
  readonly secret: Uint8Array;
}

/** Lifetime of a token. */
export const JOIN_TOKEN_TTL_MS = 600_000;

const PREFIX = "srjoin.";
const VERSION = 1;
const ID_BYTES = 16;
const SECRET_BYTES = 32;
const FINGERPRINT_BYTES = 32;
const CHECKSUM_BYTES = 4;
const MAX_ADDRESSES = 16;

/** `srjoin.` and base64url of: version u8, id, secret, fingerprint, count u8, addresses (u16 length, UTF-8), checksum. */
export function encodeJoinToken(token: JoinToken): string {
  assert(token.id.length === ID_BYTES && token.secret.length === SECRET_BYTES, "a join token's parts have their sizes");
  assert(token.addresses.length >= 1 && token.addresses.length <= MAX_ADDRESSES, "a join token has 1 to 16 addresses");
  const writer = new ByteWriter().u8(VERSION).raw(token.id).raw(token.secret).raw(fromHex(token.caFingerprint));
  writer.u8(token.addresses.length);
  for (const address of token.addresses) {
    const bytes = utf8(address);
    writer.u16(bytes.length).raw(bytes);
  }
  const body = writer.finish();
  return PREFIX + Buffer.from(concatBytes([body, checksum(body)])).toString("base64url");
}

/** Decodes a join token, ignoring white space around it. Throws `JoinTokenError` for an invalid one. */
export function decodeJoinToken(text: string): JoinToken {
  const trimmed = text.trim();
  const encoded = trimmed.slice(PREFIX.length);
  if (!trimmed.startsWith(PREFIX) || encoded.length > 8192 || !/^[A-Za-z0-9_-]*$/.test(encoded))
    throw new JoinTokenError(
      `not a join token; create one with \`operator raft join-token\`, it begins with "${PREFIX}"`,
    );
  const bytes = Uint8Array.from(Buffer.from(encoded, "base64url"));
  const body = bytes.subarray(0, Math.max(0, bytes.length - CHECKSUM_BYTES));
  if (!equalBytes(bytes.subarray(body.length), checksum(body)))
    throw new JoinTokenError("the join token is incomplete or mistyped; copy it again");
  try {
    const token = decodeBody(new ByteReader(body));
    for (const address of token.addresses) parseHostPort(address);
    return token;
  } catch (cause) {
    if (cause instanceof JoinTokenError) throw cause;
    throw new JoinTokenError("the join token is damaged; create a new one", { cause });
  }
}

function decodeBody(reader: ByteReader): JoinToken {
  if (reader.u8() !== VERSION)
    throw new JoinTokenError("this server does not support the version of the join token; upgrade this server");
  const id = copyBytes(reader.raw(ID_BYTES));
  const secret = copyBytes(reader.raw(SECRET_BYTES));
  const caFingerprint = toHex(reader.raw(FINGERPRINT_BYTES));
  const addresses = Array.from({ length: reader.u8() }, () => fromUtf8(reader.raw(reader.u16())));
  if (reader.remaining !== 0 || addresses.length === 0 || addresses.length > MAX_ADDRESSES)
    throw new JoinTokenError("the join token is damaged; create a new one");
  return { addresses, caFingerprint, id, secret };
}

function checksum(body: Uint8Array): Uint8Array {
  return Uint8Array.from(createHash("sha256").update(body).digest().subarray(0, CHECKSUM_BYTES));
}

/** The cluster's record of a token, under `joinTokenKey`. Stored in clear: it contains no secret. */
export interface JoinTokenRow {
  /** The expiry in log time. */
  readonly expiresAtMs: number;
  /** The only name that the node may use. */
  readonly name?: string | undefined;
  /** The only network that the node may join from, such as "10.0.0.0/8". */
  readonly cidr?: string | undefined;
  /** Unseal the node as it joins. */
  readonly open: boolean;
  /** The node that used the token. */
  readonly used?: { readonly nodeId: number; readonly publicKeySpki: Uint8Array } | undefined;
}

export function joinTokenKey(hash: Uint8Array): Uint8Array {
  return makeKey(KEY_KIND.joinToken, hash);
}

export function encodeJoinTokenRow(row: JoinTokenRow): Uint8Array {
  const writer = new ByteWriter()
    .u8(VERSION)
    .u48(row.expiresAtMs)
    .u8(row.open ? 1 : 0);
  writer.bytes(utf8(row.name ?? "")).bytes(utf8(row.cidr ?? ""));
  return writer
    .u64(row.used?.nodeId ?? 0)
    .bytes(row.used?.publicKeySpki ?? new Uint8Array(0))
    .finish();
}

/** Undefined if the bytes are not such a row of a known version. */
export function decodeJoinTokenRow(bytes: Uint8Array): JoinTokenRow | undefined {
  return decodeIfValid(bytes, VERSION, (reader) => {
    const expiresAtMs = reader.u48();
    const open = reader.u8() === 1;
    const name = fromUtf8(reader.bytes());
    const cidr = fromUtf8(reader.bytes());
    const nodeId = reader.u64();
    const publicKeySpki = copyBytes(reader.bytes());
    return {
      expiresAtMs,
      open,
      ...(name === "" ? {} : { name }),
      ...(cidr === "" ? {} : { cidr }),
      ...(nodeId === 0 ? {} : { used: { nodeId, publicKeySpki } }),
    };
  });
}

export interface JoinTokenOptions {
  readonly addresses: readonly string[];
  readonly caFingerprint: string;
  /** The log time. */
  readonly nowMs: number;
  readonly name?: string | undefined;
  readonly cidr?: string | undefined;
  readonly open?: boolean;
}

/** Creates a token and the row to write. Throws `JoinTokenError` for an invalid name or network. */
export function newJoinToken(
  options: JoinTokenOptions,
  entropy: Entropy,
): { readonly token: JoinToken; readonly row: JoinTokenRow } {
  const { addresses, caFingerprint, nowMs, name, cidr, open = false } = options;
  if (name !== undefined && !isNodeName(name)) throw new JoinTokenError(NODE_NAME_RULE);
  if (cidr !== undefined && parseCidr(cidr) === undefined)
    throw new JoinTokenError(`"${cidr}" is not a network; use for example 10.0.0.0/8 or 2001:db8::/32`);
  return {
    token: { addresses, caFingerprint, id: entropy.bytes(ID_BYTES), secret: entropy.bytes(SECRET_BYTES) },
    row: { expiresAtMs: nowMs + JOIN_TOKEN_TTL_MS, name, cidr, open },
  };
}

export const NODE_NAME_RULE = "a node's name is 1 to 63 letters, digits, dots, dashes and underscores";

export function isNodeName(name: string): boolean {
  return /^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$/.test(name);
}

/** True if `address` (without a port; IPv4 may be mapped into IPv6) is in the network `cidr`. */
export function isInNetwork(address: string, cidr: string): boolean {
  return parseCidr(cidr)?.admit(address) === true;
}

function parseCidr(cidr: string): Networks | undefined {
  return cidr.includes("/") ? Networks.parse([cidr]) : undefined;
}
