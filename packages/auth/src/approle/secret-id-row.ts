/**
 * A secret id as stored: under an HMAC with the mount's own key over the role's number and the id. The id itself is not
 * stored. Operators refer to it by its accessor.
 */
import { createHmac } from "node:crypto";
import {
  JsonRow,
  type LogicalStorage,
  type Origin,
  type RequestContext,
  type VaultSecretId,
} from "@strongroom/logical";
import { assert, fromHex, toHex } from "@strongroom/runtime";
import type { RoleRow } from "./role-row.ts";

/** The expiry is in log time, and `numUses` counts the remaining uses. */
export interface SecretIdRow extends Omit<VaultSecretId, "role" | "key" | "hmac"> {
  /** Names its owner, and ends nothing. Undefined if another server has made it, or if its row has none. */
  readonly origin: Origin | undefined;
  /** Present if a client chose it in the form of a generated one. */
  readonly isChosenUuid?: true;
  /** The ID of the complete move that has brought it. */
  readonly move?: string;
}

const KEY_PATH = "hmac-key";
const KEY_BYTES = 32;

export const SECRET_ID: JsonRow<SecretIdRow> = new JsonRow("a secret ID", { version: 1 });
const ACCESSOR_ROW = new JsonRow<{ readonly hash: string }>("the row of an accessor", { version: 1 });
const KEY = new JsonRow<{ readonly key: string }>("the key of secret IDs", { version: 1 });

/** Called when the mount is created. */
export function createHmacKey({ storage, entropy }: RequestContext): void {
  KEY.write(storage, KEY_PATH, { key: toHex(entropy.bytes(KEY_BYTES)) });
}

/** The storage name of a role's secret id: 64 hexadecimal digits. */
export function hashSecretId(
  storage: Pick<LogicalStorage, "decoded">,
  role: Pick<RoleRow, "number">,
  secretId: string,
): string {
  const row = KEY.readCached(storage, KEY_PATH);
  assert(row !== undefined, "the mount was created with a key");
  return createHmac("sha256", fromHex(row.key)).update(role.number).update("\0").update(secretId).digest("hex");
}

export function readSecretId(
  storage: Pick<LogicalStorage, "get">,
  role: Pick<RoleRow, "number">,
  hash: string,
): SecretIdRow | undefined {
  return SECRET_ID.read(storage, secretIdPath(role, hash));
}

export function writeSecretId(storage: LogicalStorage, role: RoleRow, hash: string, row: SecretIdRow): void {
  SECRET_ID.write(storage, secretIdPath(role, hash), row);
  ACCESSOR_ROW.write(storage, accessorPath(role, row.accessor), { hash });
}

/** Called after a use or an adoption. */
export function rewriteSecretId(storage: LogicalStorage, role: RoleRow, hash: string, row: SecretIdRow): void {
  SECRET_ID.write(storage, secretIdPath(role, hash), row);
}

export function deleteSecretId(storage: LogicalStorage, role: RoleRow, hash: string, row: SecretIdRow): void {
  storage.delete(secretIdPath(role, hash));
  storage.delete(accessorPath(role, row.accessor));
}

/** Finds accessors of this role only. */
export function findByAccessor(
  storage: Pick<LogicalStorage, "get">,
  role: RoleRow,
  accessor: string,
): { readonly hash: string; readonly row: SecretIdRow } | undefined {
  const hash = isAccessor(accessor) ? ACCESSOR_ROW.read(storage, accessorPath(role, accessor))?.hash : undefined;
  const row = hash === undefined ? undefined : readSecretId(storage, role, hash);
  return hash === undefined || row === undefined ? undefined : { hash, row };
}

export function listAccessors(storage: Pick<LogicalStorage, "list">, role: RoleRow): Promise<string[]> {
  return storage.list(`accessor/${role.number}/`);
}

export function isExpired({ expirationMs }: SecretIdRow, nowMs: number): boolean {
  return expirationMs !== 0 && nowMs >= expirationMs;
}

export function isAccessor(text: string): boolean {
  return /^[0-9a-f-]{36}$/.test(text);
}

function secretIdPath(role: Pick<RoleRow, "number">, hash: string): string {
  return `secret-id/${role.number}/${hash}`;
}

function accessorPath(role: RoleRow, accessor: string): string {
  return `accessor/${role.number}/${accessor}`;
}
