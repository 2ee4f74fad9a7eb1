/** Makes the keys that an import left out: their versions so far stay at the old server, and the next one is made here. */
import { flatMapPaced, type LogicalStorage } from "@strongroom/logical";
import { type BridgeHooks, type BridgeSync, type OldServerReply, unexpected } from "@strongroom/logical/bridge";
import { present } from "@strongroom/runtime";
import { createKeyAfter, readSettings } from "../keys/key-rows.ts";
import { isUnaccepted, type KeySettings } from "../keys/key-settings.ts";
import { KEY_TYPE_NAMES, keyTypeOf, supportsEncryption, supportsSigning } from "../keys/key-types.ts";
import { NEW_KEY } from "../keys/new-key.ts";
import { newMaterial, prepareRsaKey, versionId } from "../keys/new-material.ts";
import { RESERVATIONS, type Reservation } from "../keys/reservation-row.ts";

const CANNOT_BRIDGE = "only the old server has the key, and the bridge carries no signatures or HMACs";
const GONE = "the old server no longer has the key";

export const TRANSIT_BRIDGE: BridgeHooks = {
  rules: async (storage, mount) =>
    (await pending(storage)).flatMap(({ name }) => [
      { path: `${mount}keys/${name}`, capability: "read" } as const,
      { path: `${mount}decrypt/${name}`, capability: "update" } as const,
    ]),
  imported: async (storage) =>
    flatMapPaced(storage.pacer, await RESERVATIONS.all(storage), ([name, reservation]) => {
      const key = readSettings(storage, name);
      const failsHere =
        key?.remoteVersions === undefined || (isUnaccepted(key) && (key.convergent || supportsSigning(key.type)));
      return { path: `keys/${name}`, source: reservation.from, dependence: dependenceOf(reservation, key), failsHere };
    }),
  async sync(sync) {
    const problems: string[] = [];
    for (const { name, reservation, key } of await sync.read(pending)) {
      if (reservation.from !== sync.source) continue;
      const reply = await sync.get(`keys/${name}`);
      const obstacle = obstacleOf(reply, key);
      if (obstacle === undefined && key === undefined) await adopt(sync, name, reply.data);
      else if (obstacle !== reservation.obstacle) await sync.write((storage) => note(storage, name, obstacle));
      if (obstacle !== undefined && obstacle !== CANNOT_BRIDGE && obstacle !== GONE)
        problems.push(`${name}: ${obstacle}`);
    }
    return problems;
  },
};

interface Pending {
  readonly name: string;
  readonly reservation: Reservation;
  readonly key: KeySettings | undefined;
}

/** Returns the keys that the bridge is to make, and those whose old versions still decrypt. */
async function pending(storage: LogicalStorage): Promise<readonly Pending[]> {
  const all = await flatMapPaced(storage.pacer, await RESERVATIONS.all(storage), ([name, reservation]) => ({
    name,
    reservation,
    key: readSettings(storage, name),
  }));
  return all.filter(({ reservation, key }) => (key === undefined ? !reservation.taken : decryptsRemotely(key)));
}

function decryptsRemotely({ remoteVersions = 0, minDecryptionVersion }: KeySettings): boolean {
  return minDecryptionVersion <= remoteVersions;
}

function dependenceOf({ taken, obstacle }: Reservation, key: KeySettings | undefined): string {
  if (key === undefined) return taken ? "" : (obstacle ?? "only the old server has the key");
  if (key.remoteVersions === undefined) return "another key of this name was made here, so old ciphertexts do not open";
  if (!decryptsRemotely(key)) return "";
  const next = key.remoteVersions + 1;
  const rewrap = `rewrap, then set min_decryption_version=${next}`;
  if (obstacle !== undefined || !isUnaccepted(key))
    return obstacle ?? `versions below ${next} are at the old server: ${rewrap}`;
  const results = key.convergent
    ? "ciphertexts and HMACs"
    : supportsSigning(key.type)
      ? "signatures and HMACs"
      : "HMACs";
  return (
    `versions below ${next} are at the old server. Its ${results} would differ here, and are refused. If clients need ` +
    `the same, make the key exportable there and import again. Otherwise set min_encryption_version=${next}, ${rewrap}`
  );
}

function obstacleOf(reply: OldServerReply, key: KeySettings | undefined): string | undefined {
  const { status, data, error } = reply;
  if (status === 404 && error === "") return GONE;
  if (status === 403) return "the bridge's token cannot read the key: write the policy of `bridge open -plan` again";
  const latest = data["latest_version"];
  if (status !== 200 || !Number.isSafeInteger(latest) || Number(latest) < 1) throw unexpected(reply);
  if (Number(latest) > (key?.remoteVersions ?? Number.POSITIVE_INFINITY)) {
    return `the old server has rotated the key, and its versions above ${key?.remoteVersions} do not open here`;
  }
  if (data["auto_rotate_period"]) return "the old server rotates the key: set its auto_rotate_period to 0 there";
  if (data["soft_deleted"] === true) return GONE;
  const type = String(data["type"]);
  return KEY_TYPE_NAMES.includes(type) && supportsEncryption(keyTypeOf(type)) ? undefined : CANNOT_BRIDGE;
}

async function adopt(sync: BridgeSync, name: string, data: OldServerReply["data"]): Promise<void> {
  const type = keyTypeOf(String(data["type"]));
  const remoteVersions = Number(data["latest_version"]);
  const purpose = versionId(name, remoteVersions + 1);
  const prepared = type.family === "rsa" ? await prepareRsaKey(sync, type, purpose) : undefined;
  const settings = {
    ...NEW_KEY,
    type,
    derived: data["derived"] === true,
    convergent: data["convergent_encryption"] === true,
    // The old server's clients may send such input.
    allowUnusedContext: true,
    minDecryptionVersion: Math.min(Math.max(1, Number(data["min_decryption_version"]) || 1), remoteVersions),
    remoteVersions,
    unasked: true,
  } as const;
  await sync.write((storage) => {
    const reservation = RESERVATIONS.read(storage, name);
    if (reservation?.from !== sync.source || reservation.taken || readSettings(storage, name) !== undefined) return;
    const material = present(
      newMaterial(type, { entropy: sync.entropy, keyBytes: 0, prepared, purpose }),
      "an RSA key was prepared",
    );
    createKeyAfter(storage, name, settings, { material, createdMs: Math.floor(sync.nowMs()) });
    RESERVATIONS.write(storage, name, { from: sync.source, taken: true });
  });
}

function note(storage: LogicalStorage, name: string, obstacle: string | undefined): void {
  const reservation = RESERVATIONS.read(storage, name);
  if (reservation === undefined) return;
  const { obstacle: _, ...rest } = reservation;
  RESERVATIONS.write(storage, name, { ...rest, ...(obstacle !== undefined && { obstacle }) });
}
