/** The CAs of a mount: one row that lists them, so that names and keys stay unique, and a row for each private key. */

import { createPrivateKey, type KeyObject } from "node:crypto";
import {
  type DeletedRows,
  JsonRow,
  LogicalError,
  type LogicalStorage,
  nameTaken,
  type ObjectName,
  type RowReader,
  refused,
  reinserted,
} from "@strongroom/logical";
import { assert, concatBytes, present } from "@strongroom/runtime";
import { checkName } from "../common/name-field.ts";
import { isSameKey, parsePublicKey } from "./public-key.ts";

/** An issuer, with the members that clients see. The name may be empty. */
export type Issuer = { readonly issuer_id: string; readonly issuer_name: string; readonly public_key: string };

interface IssuerList {
  readonly issuers: readonly Issuer[];
  /** Empty if the mount has no default issuer. */
  readonly defaultId: string;
}

export const DEFAULT_REF = "default";

const LIST_PATH = "issuers";
const KEY_FOLDER = "issuer-key/";
const KEY_FORMAT = 1;
const MAX_ISSUERS = 100;

const LIST = new JsonRow<IssuerList>("the list of issuers", { format: 1 });

export function readIssuers(storage: RowReader): IssuerList {
  return LIST.readCached(storage, LIST_PATH) ?? { issuers: [], defaultId: "" };
}

/** `ref` is an id, a name or `default`. */
export function findIssuer(storage: RowReader, ref: string): Issuer | undefined {
  if (ref === "") return undefined;
  const { issuers, defaultId } = readIssuers(storage);
  const id = ref === DEFAULT_REF ? defaultId : ref;
  return issuers.find((issuer) => issuer.issuer_id === id || issuer.issuer_name === ref);
}

/** Returns every reference to an issuer, for gates. */
export function issuerNames(storage: RowReader, ref: string = DEFAULT_REF): readonly ObjectName[] {
  const { issuer_id: id, issuer_name: name } = findIssuer(storage, ref) ?? {};
  const refs = [ref, id, name, id === readIssuers(storage).defaultId && DEFAULT_REF];
  return refs.flatMap((each) => (each ? { issuer_ref: each } : []));
}

/** Returns the issuer with this name or id. Throws `LogicalError` if there is none. */
export function requireIssuer(storage: LogicalStorage, ref: string = DEFAULT_REF): Issuer {
  const issuer = findIssuer(storage, ref);
  if (issuer !== undefined) return issuer;
  if (ref !== DEFAULT_REF) throw refused(`unable to find issuer for reference: ${ref}`);
  const problem = "no default issuer currently configured";
  if (readIssuers(storage).issuers.length > 0) throw refused(`${problem}: choose one in config/issuers`);
  // Clients search for OpenBao's text or for Vault's.
  const exactText = "keys haven't been configured yet";
  throw new LogicalError("invalid_request", `${problem}: ${exactText}; write to config/ca`, {
    fromState: true,
    exactText,
  });
}

export function signingKeyOf(storage: LogicalStorage, issuer: Issuer): KeyObject {
  return present(storage.decoded(KEY_FOLDER + issuer.issuer_id, decodeKey), "each issuer has a key");
}

/** The first issuer of a mount becomes its default. Throws `LogicalError`. */
export function addIssuer(storage: LogicalStorage, issuer: Issuer, key: KeyObject): void {
  checkIssuerName(storage, issuer);
  const { issuers, defaultId } = readIssuers(storage);
  requireRoom(issuers);
  const id = issuer.issuer_id;
  storage.put(KEY_FOLDER + id, concatBytes([Uint8Array.of(KEY_FORMAT), key.export({ format: "der", type: "pkcs8" })]));
  changeList(storage, { issuers: [...issuers, issuer], defaultId: issuers.length === 0 ? id : defaultId });
}

/** Changes an issuer's name, or the text of its key. Throws `LogicalError` if the name is invalid or taken. */
export function changeIssuer(
  storage: LogicalStorage,
  issuer: Issuer,
  change: Partial<Omit<Issuer, "issuer_id">>,
): Issuer {
  const changed = { ...issuer, ...change };
  checkIssuerName(storage, changed);
  changeList(storage, { issuers: [...othersThan(storage, issuer), changed] });
  return changed;
}

export function setDefaultIssuer(storage: LogicalStorage, issuer: Issuer): void {
  changeList(storage, { defaultId: issuer.issuer_id });
}

export function deleteIssuer(storage: LogicalStorage, issuer: Issuer): void {
  const { defaultId } = readIssuers(storage);
  storage.delete(KEY_FOLDER + issuer.issuer_id);
  changeList(storage, {
    issuers: othersThan(storage, issuer),
    defaultId: defaultId === issuer.issuer_id ? "" : defaultId,
  });
}

/** Returns their number. */
export async function deleteAllIssuers(storage: LogicalStorage): Promise<number> {
  const { issuers } = readIssuers(storage);
  for (const issuer of issuers) {
    storage.delete(KEY_FOLDER + issuer.issuer_id);
    await storage.pacer.step();
  }
  if (issuers.length > 0) changeList(storage, { issuers: [], defaultId: "" });
  return issuers.length;
}

/** Puts back the issuers that a deletion has removed, beside those that the mount has now. Returns warnings. */
export async function restoreIssuers(
  { storage }: { storage: LogicalStorage },
  deleted: DeletedRows,
): Promise<readonly string[]> {
  const before = readIssuers(deleted);
  const removed = before.issuers.filter(({ issuer_id: id }) => deleted.paths.includes(KEY_FOLDER + id));
  for (const issuer of removed) {
    const { issuer_id: id, issuer_name: name } = issuer;
    const current = readIssuers(storage).issuers;
    const key = parsePublicKey(issuer.public_key);
    if ((findIssuer(storage, id) ?? findIssuer(storage, name)) !== undefined)
      throw nameTaken(`the name of the issuer ${name || id}`);
    if (current.some((each) => isSameKey(parsePublicKey(each.public_key), key)))
      throw nameTaken(`the key of the issuer ${name || id}`);
    requireRoom(current);
    changeList(storage, { issuers: reinserted(issuer, { before: before.issuers, current }, (each) => each.issuer_id) });
    deleted.putBack((path) => path === KEY_FOLDER + id);
    await storage.pacer.step(current.length);
  }
  if (!removed.some(({ issuer_id: id }) => id === before.defaultId)) return [];
  if (readIssuers(storage).defaultId !== "")
    return ["The mount has another default issuer now. To change that, write config/issuers."];
  changeList(storage, { defaultId: before.defaultId });
  return [];
}

function requireRoom(issuers: readonly Issuer[]): void {
  if (issuers.length >= MAX_ISSUERS) throw refused(`a mount has at most ${MAX_ISSUERS} issuers: delete one first`);
}

function checkIssuerName(storage: LogicalStorage, { issuer_id: id, issuer_name: name }: Issuer): void {
  if (name === "") return;
  if (name.toLowerCase() === DEFAULT_REF) throw refused("reserved keyword 'default' can not be used as issuer name");
  const holder = findIssuer(storage, checkName(name));
  if (holder !== undefined && holder.issuer_id !== id) throw refused("issuer name already in use");
}

function othersThan(storage: LogicalStorage, issuer: Issuer): readonly Issuer[] {
  return readIssuers(storage).issuers.filter((other) => other.issuer_id !== issuer.issuer_id);
}

function changeList(storage: LogicalStorage, change: Partial<IssuerList>): void {
  LIST.write(storage, LIST_PATH, { ...readIssuers(storage), ...change });
}

function decodeKey(row: Uint8Array): KeyObject {
  assert(row[0] === KEY_FORMAT, "the key of an ssh issuer has an unknown format");
  return createPrivateKey({ key: Buffer.from(row.subarray(1)), format: "der", type: "pkcs8" });
}
