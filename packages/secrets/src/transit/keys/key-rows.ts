/**
 * The rows of a key: `keys/NAME` has its settings, `public/NAME` what clients are shown of each version, and
 * `versions/NAME/N` the key material of one version. docs/formats/transit.md describes them.
 */
import { JsonRow, type LogicalStorage, type RowReader, refused } from "@strongroom/logical";
import { present } from "@strongroom/runtime";
import { LIMITS } from "@strongroom/storage";
import { decodeKeySettings, encodeKeySettings, firstVersion, type KeySettings } from "./key-settings.ts";
import { afterLostKey } from "./lost-key.ts";
import { RESERVATIONS } from "./reservation-row.ts";
import { decodeVersionKey, type KeyMaterial, VersionKey } from "./version-key.ts";

/** What clients are shown of a version. */
export interface PublicVersion {
  readonly version: number;
  readonly createdMs: number;
  /** In base64: SPKI in DER, or raw for Ed25519 and ML-DSA. "" for symmetric keys. */
  readonly publicKey: string;
  /** Certificates in DER and base64, the key's own first. */
  readonly certificates?: readonly string[];
}

type Reading = Pick<LogicalStorage, "decoded">;

const PUBLIC_ROW = new JsonRow<{ readonly versions: readonly PublicVersion[] }>("a list of key versions", {
  format: 1,
});
/** Deleting a key takes one command, which changes a limited number of rows. */
export const MAX_VERSIONS: number = LIMITS.mutations - 96;
/** Room for a new version, whose public key may have 2,592 bytes, and for the row's header and name. */
const PUBLIC_ROW_RESERVE = 20 * 1024;

export function readSettings(storage: Reading, name: string): KeySettings | undefined {
  return storage.decoded(`keys/${name}`, decodeKeySettings);
}

/** Reads the settings of a key. Throws `LogicalError` with the message `missing` if there is no such key. */
export function requireSettings(storage: RowReader, name: string, missing: string): KeySettings {
  const settings = readSettings(storage, name);
  if (settings !== undefined) return settings;
  refuseReserved(storage, name);
  throw refused(missing);
}

/** Works like `requireSettings`, and also refuses a soft-deleted key. */
export function requireUsable(storage: RowReader, name: string, missing: string): KeySettings {
  return refuseSoftDeleted(requireSettings(storage, name, missing));
}

export function refuseSoftDeleted(settings: KeySettings): KeySettings {
  if (settings.softDeleted) throw refused("refusing to use soft-deleted key");
  return settings;
}

function refuseReserved(storage: RowReader, name: string): void {
  const reservation = RESERVATIONS.read(storage, name);
  if (reservation === undefined) return;
  const advice = reservation.taken ? "it was deleted here" : (reservation.obstacle ?? "open a bridge to it");
  throw refused(
    `the name ${name} is reserved for a key of the old server: ${advice}. For a new key, delete keys/${name}/reservation first`,
  );
}

export function writeSettings(storage: LogicalStorage, name: string, settings: KeySettings): void {
  storage.put(`keys/${name}`, encodeKeySettings(settings));
}

/** The key material of a version that `settings` says is there. */
export function readVersion(storage: Reading, name: string, version: number): VersionKey {
  return present(
    storage.decoded(`versions/${name}/${version}`, decodeVersionKey),
    "a version of a transit key is missing",
  );
}

/** Reads the public parts of a key's versions in ascending order, without those that were trimmed. */
export function readPublicVersions(storage: Pick<LogicalStorage, "get">, name: string): readonly PublicVersion[] {
  return present(PUBLIC_ROW.read(storage, `public/${name}`), "a transit key has no list of its versions").versions;
}

export function writePublicVersions(storage: LogicalStorage, name: string, versions: readonly PublicVersion[]): void {
  PUBLIC_ROW.write(storage, `public/${name}`, { versions });
}

export interface NewVersion {
  readonly material: KeyMaterial;
  readonly createdMs: number;
}

/** Stores a key that does not exist yet, with its first version. Throws `LogicalError` for a reserved name. */
export function createKey(
  storage: LogicalStorage,
  name: string,
  given: Omit<KeySettings, "latestVersion" | "rotatedMs">,
  first: NewVersion,
): KeySettings {
  refuseReserved(storage, name);
  return createKeyAfter(storage, name, given, first);
}

/** Stores a key whose first version here follows its `remoteVersions`. */
export function createKeyAfter(
  storage: LogicalStorage,
  name: string,
  given: Omit<KeySettings, "latestVersion" | "rotatedMs">,
  first: NewVersion,
): KeySettings {
  const empty = { ...given, latestVersion: given.remoteVersions ?? 0, rotatedMs: 0 };
  return append(storage, name, afterLostKey(storage, name, empty), [], first);
}

/** False if the key has so many versions that some must be trimmed before it can get another. */
export function hasRoomForVersion(storage: Pick<LogicalStorage, "get">, name: string, settings: KeySettings): boolean {
  const count = settings.latestVersion - firstVersion(settings) + 1;
  const publicBytes = storage.get(`public/${name}`)?.length ?? 0;
  return count < MAX_VERSIONS && publicBytes <= LIMITS.rowBytes - PUBLIC_ROW_RESERVE;
}

/** Stores the version after the latest, and returns the settings with it. Throws `LogicalError` if there is no room. */
export function addVersion(
  storage: LogicalStorage,
  name: string,
  settings: KeySettings,
  added: NewVersion,
): KeySettings {
  if (!hasRoomForVersion(storage, name, settings)) {
    throw refused(`the key has too many versions: raise its minimum versions, then trim the old ones`);
  }
  return append(storage, name, settings, readPublicVersions(storage, name), added);
}

function append(
  storage: LogicalStorage,
  name: string,
  before: KeySettings,
  versions: readonly PublicVersion[],
  { material, createdMs }: NewVersion,
): KeySettings {
  const version = before.latestVersion + 1;
  const settings = { ...before, latestVersion: version, rotatedMs: createdMs };
  writeSettings(storage, name, settings);
  writeVersion(storage, name, version, new VersionKey(settings.type, material));
  const publicKey = Buffer.from(material.publicKey).toString("base64");
  writePublicVersions(storage, name, [...versions, { version, createdMs, publicKey }]);
  return settings;
}

export function writeVersion(storage: LogicalStorage, name: string, version: number, key: VersionKey): void {
  storage.put(`versions/${name}/${version}`, key.encode());
}

/** Deletes the key material below `available` for good, and returns the settings without it. */
export function trimVersions(
  storage: LogicalStorage,
  name: string,
  before: KeySettings,
  available: number,
): KeySettings {
  for (let version = firstVersion(before); version < available; version++) {
    storage.delete(`versions/${name}/${version}`);
  }
  const kept = readPublicVersions(storage, name).filter(({ version }) => version >= available);
  writePublicVersions(storage, name, kept);
  const settings = { ...before, minAvailableVersion: available };
  writeSettings(storage, name, settings);
  return settings;
}

export async function deleteKey(storage: LogicalStorage, name: string, settings: KeySettings): Promise<void> {
  for (const path of keyPaths(name, settings)) {
    storage.delete(path);
    await storage.pacer.step();
  }
}

/** Returns the paths of all rows of a key. */
export function keyPaths(name: string, settings: KeySettings): readonly string[] {
  const first = firstVersion(settings);
  const versions = Array.from(
    { length: settings.latestVersion - first + 1 },
    (_, at) => `versions/${name}/${first + at}`,
  );
  return [...versions, `public/${name}`, `keys/${name}`];
}
