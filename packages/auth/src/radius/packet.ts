/** An Access-Request with a password, and its reply (RFC 2865). */
import { createHash, createHmac, timingSafeEqual } from "node:crypto";
import { LogicalError } from "@strongroom/logical";
import type { Entropy } from "@strongroom/runtime";
import type { Credentials } from "../common/external-password.ts";
import type { RadiusSettings } from "./rows.ts";

export const MAX_ATTRIBUTE_BYTES = 253;
const MAX_PASSWORD_BYTES = 128;
const HEADER_BYTES = 20;
const AUTHENTICATOR_AT = 4;
const MD5_BYTES = 16;

const CODE = { request: 1, accept: 2 } as const;
const TYPE = {
  userName: 1,
  userPassword: 2,
  nasPort: 5,
  filterId: 11,
  nasIdentifier: 32,
  proxyState: 33,
  messageAuthenticator: 80,
} as const;

type PacketSettings = Pick<RadiusSettings, "secret" | "nas_port" | "nas_identifier" | "require_message_authenticator">;

export interface Reply {
  /** False for a challenge too, which a login cannot answer (RFC 2865 §4.4). */
  readonly accepted: boolean;
  readonly filterIds: readonly string[];
}

/** Encodes an Access-Request. Throws `LogicalError` for credentials that the protocol cannot carry. */
export function encodeRequest(settings: PacketSettings, { username, password }: Credentials, entropy: Entropy): Buffer {
  if (Buffer.byteLength(username) > MAX_ATTRIBUTE_BYTES || Buffer.byteLength(password) > MAX_PASSWORD_BYTES) {
    const limits = `${MAX_ATTRIBUTE_BYTES} bytes for a username and ${MAX_PASSWORD_BYTES} for a password`;
    throw new LogicalError("invalid_field", `RADIUS allows at most ${limits}`);
  }
  if (password.includes("\0")) throw new LogicalError("invalid_field", "a password cannot contain NUL");
  const authenticator = entropy.bytes(MD5_BYTES);
  const port = Buffer.alloc(4);
  port.writeUInt32BE(settings.nas_port);
  const packet = Buffer.concat([
    Buffer.of(CODE.request, ...entropy.bytes(1), 0, 0),
    authenticator,
    attribute(TYPE.messageAuthenticator, Buffer.alloc(MD5_BYTES)),
    attribute(TYPE.userName, Buffer.from(username)),
    attribute(TYPE.userPassword, hidePassword(password, authenticator, settings)),
    attribute(TYPE.nasPort, port),
    attribute(TYPE.nasIdentifier, Buffer.from(settings.nas_identifier || "strongroom")),
  ]);
  packet.writeUInt16BE(packet.length, 2);
  packet.set(messageAuthenticator(packet, settings), HEADER_BYTES + 2);
  return packet;
}

/** Undefined unless `datagram` is an authentic reply to `request`. */
export function decodeReply(
  settings: PacketSettings,
  { request, datagram }: { readonly request: Buffer; readonly datagram: Buffer },
): Reply | undefined {
  const length = datagram.length < HEADER_BYTES ? 0 : datagram.readUInt16BE(2);
  if (length < HEADER_BYTES || length > datagram.length || datagram[1] !== request[1]) return undefined;
  // Both checksums cover the reply with the authenticator of the request.
  const packet = Buffer.from(datagram.subarray(0, length));
  request.copy(packet, AUTHENTICATOR_AT, AUTHENTICATOR_AT, HEADER_BYTES);
  const expected = createHash("md5").update(packet).update(settings.secret).digest();
  if (!timingSafeEqual(expected, datagram.subarray(AUTHENTICATOR_AT, HEADER_BYTES))) return undefined;
  const attributes = attributesOf(packet);
  // The request had no Proxy-State. Forged replies hide an MD5 collision in one (CVE-2024-3596).
  if (attributes === undefined || attributes.has(TYPE.proxyState)) return undefined;
  const mac = attributes.get(TYPE.messageAuthenticator)?.[0];
  if (mac !== undefined) {
    const given = Buffer.from(mac);
    mac.fill(0);
    if (given.length !== MD5_BYTES || !timingSafeEqual(given, messageAuthenticator(packet, settings))) return undefined;
  } else if (settings.require_message_authenticator) return undefined;
  return { accepted: packet[0] === CODE.accept, filterIds: (attributes.get(TYPE.filterId) ?? []).map(String) };
}

/** Views of the values, by type. Undefined if a length is wrong. */
function attributesOf(packet: Buffer): ReadonlyMap<number, readonly Buffer[]> | undefined {
  const attributes = new Map<number, Buffer[]>();
  for (let at = HEADER_BYTES; at < packet.length; ) {
    const [type = 0, length = 0] = packet.subarray(at);
    if (length < 2 || at + length > packet.length) return undefined;
    attributes.getOrInsert(type, []).push(packet.subarray(at + 2, at + length));
    at += length;
  }
  return attributes;
}

function attribute(type: number, value: Buffer): Buffer {
  return Buffer.concat([Buffer.of(type, value.length + 2), value]);
}

/** RFC 2865 §5.2. */
function hidePassword(password: string, authenticator: Uint8Array, { secret }: PacketSettings): Buffer {
  const hidden = Buffer.alloc(Math.ceil(Buffer.byteLength(password) / MD5_BYTES) * MD5_BYTES);
  hidden.write(password);
  let previous = authenticator;
  for (let at = 0; at < hidden.length; at += MD5_BYTES) {
    const mask = createHash("md5").update(secret).update(previous).digest();
    previous = mask.map((byte, i) => byte ^ hidden.readUInt8(at + i));
    hidden.set(previous, at);
  }
  return hidden;
}

/** RFC 3579 §3.2. */
function messageAuthenticator(packet: Buffer, { secret }: PacketSettings): Buffer {
  return createHmac("md5", secret).update(packet).digest();
}
