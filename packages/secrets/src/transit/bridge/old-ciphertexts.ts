/** The ciphertexts of versions that only the old server has. It decrypts those of one request in one call. */
import { invalid, type PrepareContext, type RequestContext, refused } from "@strongroom/logical";
import { type Bridge, bridgeTo, countCheck, OldServer, OldServerError, unexpected } from "@strongroom/logical/bridge";
import { decodeBase64 } from "../base64.ts";
import type { Item } from "../batch.ts";
import type { Encryption } from "../encryption/encryption.ts";
import { readSettings } from "../keys/key-rows.ts";
import { isRemote, type KeySettings } from "../keys/key-settings.ts";
import { RESERVATIONS } from "../keys/reservation-row.ts";

const NEED = "the old server has this version of the key, and could not decrypt";
const CLOSED = "only the old server has this version of the key, and the mount has no open bridge to it";
const LIMIT_MS = { call: 3000, item: 2, most: 25_000 };
const MAX_ERROR_LENGTH = 200;

type Result = { readonly plaintext: string } | { readonly error: Error };

/** The results by `idOf`. */
export type OldPlaintexts = ReadonlyMap<string, Result>;

interface Decryption {
  readonly name: string;
  readonly settings: KeySettings;
  readonly items: readonly Item[];
  readonly prepared: OldPlaintexts | undefined;
}

/**
 * Returns the function that decrypts an item: by `encryption`, or by the old server's result. Undefined if
 * the old server must be asked first.
 */
export function decrypter(
  context: RequestContext,
  { name, settings, items, prepared }: Decryption,
  encryption: Encryption,
): ((item: Item) => Buffer) | undefined {
  const local = (item: Item): Buffer => encryption.decrypt(item.ciphertext ?? "", item);
  if (settings.remoteVersions === undefined) return local;
  const isOpen = bridgeOf(context, name) !== undefined;
  if (isOpen && items.some((item) => isOld(settings, item) && prepared?.has(idOf(item)) !== true)) {
    return undefined;
  }
  return (item) => {
    if (!isOld(settings, item)) return local(item);
    const result = isOpen ? prepared?.get(idOf(item)) : undefined;
    if (result === undefined) throw refused(CLOSED);
    if ("error" in result) throw result.error;
    return Buffer.from(result.plaintext, "base64");
  };
}

/** A failure of the old server becomes the result of each old item, so that the others of a batch succeed. */
export async function askForPlaintexts(
  context: PrepareContext,
  name: string,
  items: readonly Item[],
): Promise<OldPlaintexts> {
  const settings = readSettings(context.storage, name);
  const bridge = bridgeOf(context, name);
  const old = settings === undefined || settings.softDeleted ? [] : items.filter((item) => isOld(settings, item));
  if (bridge === undefined || old.length === 0) return new Map();
  try {
    return (await countCheck(context, decrypt(new OldServer(bridge, context.signal), bridge, name, old))) ?? new Map();
  } catch (error) {
    if (!(error instanceof OldServerError)) throw error;
    const failure = { error: new OldServerError(error.reason, NEED) };
    return new Map(old.map((item) => [idOf(item), failure]));
  }
}

async function decrypt(
  server: OldServer,
  bridge: Bridge,
  name: string,
  items: readonly Item[],
): Promise<OldPlaintexts> {
  const ids = items.map(idOf);
  const reply = await server.call("POST", `${bridge.mount}decrypt/${name}`, {
    body: { batch_input: ids.map((id) => JSON.parse(id) as unknown) },
    limitMs: Math.min(LIMIT_MS.call + LIMIT_MS.item * items.length, LIMIT_MS.most),
    // A result is no longer than its ciphertext or its error.
    maxResponseBytes: ids.reduce((bytes, id) => bytes + id.length + 2 * MAX_ERROR_LENGTH, 4096),
  });
  const results = reply.status === 400 && reply.error !== "" ? ids.map(() => reply) : reply.data["batch_results"];
  if (!Array.isArray(results) || results.length !== ids.length) throw unexpected(reply);
  return new Map(ids.map((id, index) => [id, resultOf(results[index] ?? {})]));
}

function resultOf({ plaintext, error }: { readonly plaintext?: unknown; readonly error?: unknown }): Result {
  if (typeof error === "string" && error !== "") return { error: invalid(error.slice(0, MAX_ERROR_LENGTH)) };
  if (typeof plaintext === "string" && decodeBase64(plaintext) !== undefined) return { plaintext };
  return { error: new OldServerError("its result has no plaintext", NEED) };
}

function bridgeOf(context: Parameters<typeof bridgeTo>[0], name: string): Bridge | undefined {
  return bridgeTo(context, RESERVATIONS.read(context.storage, name)?.from);
}

function isOld(settings: KeySettings, { ciphertext = "" }: Item): boolean {
  const version = /^vault:v([0-9]{1,9}):/.exec(ciphertext)?.[1];
  return version !== undefined && isRemote(settings, Math.max(1, Number(version)));
}

/** The item as the old server gets it. */
function idOf({ ciphertext, context, associated_data, padding_scheme }: Item): string {
  return JSON.stringify({ ciphertext, context, associated_data, padding_scheme: padding_scheme || undefined });
}
