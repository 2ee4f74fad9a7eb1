/**
 * The `state` of a login in a browser. It contains the login itself, encrypted with a key of the mount. Any node can
 * therefore finish a login, and starting one, which needs no token, stores nothing.
 */
import { createCipheriv, createDecipheriv, createHmac, timingSafeEqual } from "node:crypto";
import { JsonRow, type PrepareContext, type RequestContext, refused } from "@strongroom/logical";
import { fromUtf8, orUndefined, present, toHex } from "@strongroom/runtime";

type Context = Pick<PrepareContext, "storage" | "nowMs" | "entropy">;

/** What the state contains. */
interface Contents {
  readonly role: string;
  /** The role's `callback_mode` at the start. */
  readonly mode: string;
  readonly clientNonce: string;
  readonly expiresMs: number;
  readonly redirectUri?: string;
  readonly deviceCode?: string;
  /** The client that started the login, for the confirmation page. */
  readonly address?: string;
}

export interface LoginState extends Contents {
  readonly id: string;
  /** Binds the ID token to this login (OpenID Connect Core §15.5.2). */
  readonly nonce: string;
  /** Binds the code to this login (RFC 7636). */
  readonly codeVerifier: string;
}

export const UNKNOWN_STATE = "Expired or missing OAuth state.";

const KEY_PATH = "oidc/key";
const LIFETIME_MS = 10 * 60_000;
const ID_BYTES = 16;
const TAG_BYTES = 16;
/** Each state has a key of its own. */
const IV = new Uint8Array(12);

const KEY = new JsonRow<{ readonly key: string }>("the key of login states", { version: 1 });

export function createStateKey({ storage, entropy }: RequestContext): void {
  KEY.write(storage, KEY_PATH, { key: toHex(entropy.bytes(32)) });
}

export function sealState(context: Context, login: Omit<Contents, "expiresMs">): string {
  const id = context.entropy.bytes(ID_BYTES);
  const cipher = createCipheriv("aes-256-gcm", secretsOf(context, id)("state"), IV);
  const contents = JSON.stringify({ ...login, expiresMs: Math.floor(context.nowMs) + LIFETIME_MS });
  return Buffer.concat([id, cipher.update(contents), cipher.final(), cipher.getAuthTag()]).toString("base64url");
}

/** Ignores the suffix `,ns=…`. Throws `LogicalError` for a state that is forged, of another mount, or expired. */
export function openState(context: Context, state: string): LoginState {
  const bytes = Buffer.from(state.split(",", 1)[0] ?? "", "base64url");
  const id = bytes.subarray(0, ID_BYTES);
  const secret = secretsOf(context, id);
  const contents = decrypt(secret("state"), bytes.subarray(ID_BYTES));
  if (contents === undefined || context.nowMs >= contents.expiresMs) throw refused(UNKNOWN_STATE);
  return {
    ...contents,
    id: toHex(id),
    nonce: secret("nonce").toString("base64url"),
    codeVerifier: secret("verifier").toString("base64url"),
  };
}

/** Throws `LogicalError` unless the client is the one that started the login. */
export function checkClientNonce({ clientNonce, id }: LoginState, given: string): void {
  const digest = (nonce: string): Buffer => createHmac("sha256", id).update(nonce).digest();
  if (clientNonce !== "" && !timingSafeEqual(digest(clientNonce), digest(given))) throw refused("invalid client_nonce");
}

function secretsOf({ storage }: Context, id: Uint8Array): (purpose: "state" | "nonce" | "verifier") => Buffer {
  const { key } = present(KEY.read(storage, KEY_PATH), "a mount gets its key when it is created");
  return (purpose) => createHmac("sha256", key).update(purpose).update(id).digest();
}

function decrypt(key: Uint8Array, sealed: Uint8Array): Contents | undefined {
  return orUndefined(() => {
    const decipher = createDecipheriv("aes-256-gcm", key, IV, { authTagLength: TAG_BYTES });
    decipher.setAuthTag(sealed.subarray(-TAG_BYTES));
    return JSON.parse(
      fromUtf8(Buffer.concat([decipher.update(sealed.subarray(0, -TAG_BYTES)), decipher.final()])),
    ) as Contents;
  });
}
