/** Leads from the shares or the key service to the keyring of a snapshot, or of a namespace with a seal of its own. */
import { type Archive, sortedSums } from "./archive.ts";
import { alteredError, RowError, SnapshotError } from "./errors.ts";
import { Folder } from "./folder.ts";
import { Keyring } from "./keyring.ts";
import { Message } from "./message.ts";
import type { Seal, SealSources } from "./seal.ts";
import { StoredJson } from "./stored-json.ts";

export const KEYRING = "core/keyring";
const SEAL_CONFIG = "core/seal-config";

/** Also checks the sealed sums, which alone show that no row was removed or exchanged. Throws `SnapshotError`. */
export async function unseal({ store, sums, sealedSums }: Archive, sources: SealSources): Promise<Keyring> {
  const seal = await sealOf(store.get(SEAL_CONFIG), "", sources);
  try {
    const keyring = await keyringOf({ store, prefix: "" }, seal);
    const stated = await seal.open(new Message(sealedSums));
    if (keyring === undefined && stated === undefined) throw new SnapshotError(seal.wrongKey);
    if (keyring !== undefined && stated !== undefined && sortedSums(stated) === sums) return keyring;
    keyring?.wipe();
    throw alteredError("its content does not match the sums that the source has sealed");
  } finally {
    seal.close();
  }
}

/** Opens a namespace that has a seal of its own. The keyring of its parent encrypts the seal's settings. Throws `SnapshotError`. */
export async function unsealNamespace(
  place: Place & { namespace: string; parent: Keyring },
  sources: SealSources,
): Promise<Keyring> {
  const { store, prefix, namespace, parent } = place;
  const config = new Folder(store, parent, prefix).get(SEAL_CONFIG)?.bytes();
  const seal = await sealOf(config, namespace, sources);
  try {
    const keyring = await keyringOf(place, seal);
    if (keyring === undefined) throw new SnapshotError(seal.wrongKey);
    return keyring;
  } finally {
    seal.close();
  }
}

interface Place extends Pick<Archive, "store"> {
  /** The beginning of the paths of the namespace's rows. */
  readonly prefix: string;
}

/** Each kind of seal is loaded when a snapshot has it. */
async function sealOf(config: Buffer | undefined, namespace: string, sources: SealSources): Promise<Seal> {
  if (config === undefined) throw alteredError("it lacks the settings of its seal");
  const settings = StoredJson.parse(config.toString());
  const type = settings.text("type") || "shamir";
  if (type !== "shamir") return (await import("./service-seal.ts")).serviceSeal(type, sources);
  if (sources.sealConfig !== undefined && namespace === "") {
    throw new SnapshotError("The snapshot is sealed with unseal shares, not by a key service. Leave out -seal-config.");
  }
  return (await import("./share-seal.ts")).shareSeal(settings, sources, namespace);
}

/** Returns undefined if the seal has another key. */
async function keyringOf({ store, prefix }: Place, seal: Seal): Promise<Keyring | undefined> {
  const [keyring, stored] = [KEYRING, "core/hsm/barrier-unseal-keys"].map((path) => store.get(prefix + path));
  if (keyring === undefined) throw alteredError("it lacks its keyring");
  if (stored === undefined) return seal.key && Keyring.open(seal.key, prefix + KEYRING, keyring);
  const list = await seal.open(new Message(stored));
  if (list === undefined) return undefined;
  const [, text] = /^\["([\w+/=]+)"/.exec(list.toString("latin1")) ?? [];
  list.fill(0);
  if (text === undefined) throw new RowError("it has no root key");
  const rootKey = Buffer.from(text, "base64");
  try {
    return Keyring.open(rootKey, prefix + KEYRING, keyring);
  } finally {
    rootKey.fill(0);
  }
}
