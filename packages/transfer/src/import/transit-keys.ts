/** Transit keys. They move as backups, which keep the number of each version, so that old ciphertexts open. */

import { createPrivateKey } from "node:crypto";
import { RemoteError } from "@strongroom/client/commands";
import { parseExactly } from "@strongroom/json/exact";
import { type Body, get, type Kind, type Place, pick, put, type Write, without } from "./kind.ts";
import { command, differences } from "./settings.ts";

/** The types of keys that can be rebuilt from an export, with their numbers in a backup. */
const TYPE_CODES: Readonly<Record<string, number>> = {
  "aes256-gcm96": 0,
  "ecdsa-p256": 1,
  ed25519: 2,
  "rsa-2048": 3,
  "rsa-4096": 4,
  "chacha20-poly1305": 5,
  "ecdsa-p384": 6,
  "ecdsa-p521": 7,
  "aes128-gcm96": 8,
  "rsa-3072": 9,
  "xchacha20-poly1305": 11,
};
const KDF_HKDF = 1;
const EXPORT_FLAGS = ["exportable", "allow_plaintext_backup"];
const FLAGS = ["derived", ...EXPORT_FLAGS, "deletion_allowed", "soft_deleted"];
const COMPUTED = ["kdf", "convergent_encryption", "imported_key", "remote_versions", "first_own_version", "paused"];
const VERSIONS = ["latest_version", "min_decryption_version", "min_encryption_version"];

export const TRANSIT_KEYS: Kind = {
  what: "keys",
  path: "keys/",
  computed: COMPUTED,
  resumePath: ({ path }) => `${path}/config`,
  allowDeletion: (target, { path }) => put(target, `${path}/config`, { deletion_allowed: true }),
  deletionCommand: keyDeletionCommand,
  body: (data) => ({
    ...pick(data, ["type", "auto_rotate_period", ...COMPUTED, ...FLAGS, ...VERSIONS]),
    versions: creationTimes(data["keys"]),
    ...withoutOwnVersion(data),
  }),
  isBridged: (body) => body["remote_versions"] !== undefined,
  unexportable: true,
  obstacle: (body, { mount }) =>
    body["exportable"] === true && (body["allow_plaintext_backup"] === true || isRebuildable(body))
      ? undefined
      : `The source does not hand them out, so their ciphertexts open here only through a bridge, and their names are reserved. To move one, write exportable=true and allow_plaintext_backup=true to ${mount}keys/NAME/config there`,
  check: ({ body, found }) => {
    const [old, next] = [found.body["versions"], body["versions"]] as [Body, Body];
    const [shared, own] = [Object.keys(old).filter((number) => number in next), firstOwnVersion(found.body)];
    if (own !== undefined && own !== Number(body["latest_version"]) + 1)
      throw new RemoteError(`version ${own} was made here, and does not follow the source's latest`, 409);
    const isOther = shared.length === 0 || shared.some((number) => old[number] !== next[number]);
    if (isOther && found.body["remote_versions"] === undefined)
      throw new RemoteError("the source has another key of this name now, and the one here is kept", 409);
  },
  needs: ({ mount, name }) => [{ operation: "update", path: `${mount}restore/${name}` }],
  write: async (write) => {
    const { source, target, item, body, found } = write;
    const backup =
      body["allow_plaintext_backup"] === true
        ? (await get(source, `${item.mount}backup/${item.name}`))?.["backup"]
        : await rebuiltBackup(write);
    await put(target, `${item.mount}restore/${item.name}`, { backup, force: found !== undefined });
    await keepFlags(write);
  },
};

/** The version with which the bridge has continued a key here. */
export function firstOwnVersion({ remote_versions: remote, first_own_version: filled }: Body): number | undefined {
  return remote === undefined ? (filled as number | undefined) : Number(remote) + 1;
}

/** A restore does not make the bridge's own version exportable. That takes the right to configure the key. */
export async function keepFlags({ target, item, body, found }: Write): Promise<void> {
  if (found !== undefined && differences(found.body, pick(body, EXPORT_FLAGS)).length > 0)
    await put(target, `${item.path}/config`, pick(body, EXPORT_FLAGS));
}

/** The version that the bridge has made is no difference between the servers. */
function withoutOwnVersion(data: Body): Body {
  const own = data["first_own_version"];
  if (own !== data["latest_version"]) return {};
  return { latest_version: Number(own) - 1, versions: without(creationTimes(data["keys"]), [String(own)]) };
}

/** The time at which each version was made, in seconds. It tells two keys of one name apart. */
function creationTimes(keys: unknown): Body {
  const seconds = (key: unknown): unknown =>
    typeof key === "object" ? Math.floor(Date.parse(String((key as Body)["creation_time"])) / 1000) : key;
  return Object.fromEntries(Object.entries(keys ?? {}).map(([number, key]) => [number, seconds(key)]));
}

/**
 * An export does not say which form of convergent encryption a version has, nor whether an imported key may rotate.
 * A soft-deleted key has no export.
 */
function isRebuildable({
  type,
  kdf = "hkdf_sha256",
  convergent_encryption,
  imported_key,
  soft_deleted,
}: Body): boolean {
  if (soft_deleted) return false;
  return Object.hasOwn(TYPE_CODES, String(type)) && kdf === "hkdf_sha256" && !convergent_encryption && !imported_key;
}

/** Makes a backup from the exports of a key. They lack the versions below `min_decryption_version`. */
async function rebuiltBackup({ source, item, body }: Write): Promise<string> {
  const type = String(body["type"]);
  const exported = async (what: string): Promise<Body> =>
    ((await source.call({ method: "GET", path: `${item.mount}export/${what}/${item.name}` })).json?.data?.["keys"] ??
      {}) as Body;
  const secrets = await exported(/^e[cd]/.test(type) ? "signing-key" : "encryption-key");
  const hmacKeys = await exported("hmac-key");
  const keys = Object.entries(body["versions"] as Body).map(([number, seconds]) => [
    number,
    { ...materialOf(type, String(secrets[number])), hmac_key: hmacKeys[number], creation_time: seconds },
  ]);
  const policy = {
    ...pick(body, [...FLAGS, ...VERSIONS]),
    name: item.name,
    type: TYPE_CODES[type],
    kdf: KDF_HKDF,
    min_available_version: body["min_decryption_version"],
    auto_rotate_period: parseExactly(String(BigInt(Number(body["auto_rotate_period"] ?? 0)) * 1_000_000_000n)),
    keys: Object.fromEntries(keys),
  };
  return Buffer.from(JSON.stringify({ policy, archived_keys: { keys: [] } })).toString("base64");
}

function materialOf(type: string, exported: string): Body {
  if (!/^(?:ecdsa|rsa)-/.test(type)) return { key: exported };
  const jwk = createPrivateKey(exported).export({ format: "jwk" });
  const [n, e, d, p, q, qi] = [jwk.n, jwk.e, jwk.d, jwk.p, jwk.q, jwk.qi].map((part = "") =>
    parseExactly(String(BigInt(`0x0${Buffer.from(part, "base64url").toString("hex")}`))),
  );
  return jwk.kty === "EC" ? { ec_d: d } : { rsa_key: { N: n, E: e, D: d, Primes: [p, q], Precomputed: { Qinv: qi } } };
}

/** Returns the command line that deletes a transit key, which is protected by default. */
export function keyDeletionCommand({ path }: Place): string {
  return `${command("write", `${path}/config`, "deletion_allowed=true")} && ${command("delete", path)}`;
}
