/**
 * Replaces the seal by the one that this node is configured for, after enough custodians approved that. Their shares
 * stay: unseal keys become recovery keys, and the reverse. The root key is replaced as well, so that a key service that
 * was removed, or an old copy of the record, opens nothing that is written later.
 */
import { copyBytes, SecretBytes, StrongroomError } from "@strongroom/runtime";
import type { Ceremony, CeremonyMembers } from "./ceremony/ceremony-members.ts";
import type { CeremonyParts } from "./ceremony/ceremony-parts.ts";
import { createEphemeralKey } from "./ceremony/sealed-message.ts";
import { NONCE_BYTES } from "./ceremony/unseal-ceremony.ts";
import { sealRootKey, wrapRootKey } from "./create-seal.ts";
import { CeremonyRefusedError } from "./errors.ts";
import type { SealFilter } from "./key-services/key-services.ts";
import { decodeSealRecord, encodeSealRecord, type SealRecord } from "./seal-record.ts";

const ROOT_KEY_BYTES = 32;

export class SealMigration {
  readonly #parts: CeremonyParts;
  readonly #members: CeremonyMembers;
  #renewals: Promise<unknown> = Promise.resolve();

  constructor(parts: CeremonyParts, members: CeremonyMembers) {
    this.#parts = parts;
    this.#members = members;
  }

  /**
   * The reason why the seal was not replaced, or an empty text if it was. `sharesKey` is the key that the custodians'
   * shares make. Never rejects: the present seal stays valid, and the custodians can try again.
   */
  async run(previous: Uint8Array, sharesKey: Uint8Array): Promise<string> {
    const { logger } = this.#parts;
    const rootKey = new SecretBytes(this.#parts.entropy.bytes(ROOT_KEY_BYTES));
    try {
      await this.#replace(previous, { sharesKey, rootKey: rootKey.expose() });
      return "";
    } catch (error) {
      logger.error("the seal was not replaced; the present one stays valid", { cause: String(error) });
      return error instanceof StrongroomError ? error.message : "an internal error, which the leader's log has";
    } finally {
      rootKey.wipe();
    }
  }

  /**
   * Has the newest version of each key that `isDue` accepts encrypt the unseal key, where an older one did. Key services
   * neither come nor go, so this needs no custodians. Renewals run one after the other. Throws `KeyServiceError`,
   * `CeremonyRefusedError` and the errors of a commit.
   */
  renew(isDue?: SealFilter): Promise<void> {
    const renewal = this.#renewals.then(() => this.#renew(isDue));
    this.#renewals = renewal.catch(() => {});
    return renewal;
  }

  async #renew(isDue: SealFilter | undefined): Promise<void> {
    const { keyWrap, keyServices, entropy, logger } = this.#parts;
    const stored = this.#parts.sealRecord();
    if (stored === undefined) return;
    const previous = copyBytes(stored);
    const present = decodeSealRecord(previous);
    if (present.type !== "auto" || (isDue !== undefined && !present.sealedKeys.some(isDue))) return;
    const rootKey = new SecretBytes(entropy.bytes(ROOT_KEY_BYTES));
    const { unsealKey, rootKey: presentRootKey } = await keyServices.open(present);
    presentRootKey.wipe();
    try {
      const sealedKeys = await keyServices.renew(present.sealedKeys, unsealKey.expose(), isDue);
      if (sealedKeys === undefined) return;
      const record = wrapRootKey({ ...present, sealedKeys }, unsealKey.expose(), rootKey.expose(), keyWrap);
      await this.#commit(record, previous, rootKey.expose());
      logger.info(
        "the unseal key was encrypted again, with newer keys of the key services; older snapshots need the earlier keys",
        {
          keys: sealedKeys.map(({ name, keyId }) => `${name}:${keyId}`).join(" "),
        },
      );
    } finally {
      unsealKey.wipe();
      rootKey.wipe();
    }
  }

  async #replace(
    previous: Uint8Array,
    { sharesKey, rootKey }: { readonly sharesKey: Uint8Array; readonly rootKey: Uint8Array },
  ): Promise<void> {
    const { keyWrap, keyServices, entropy, logger } = this.#parts;
    const custody = decodeSealRecord(previous);
    const auto = await keyServices.newSealKey(entropy);
    const record = sealRootKey({ custody, sharesKey, rootKey, auto }, keyWrap);
    auto?.unsealKey.fill(0);
    await this.#commit(record, previous, rootKey);
    const to = auto?.sealedKeys.map(({ name }) => name).join(" ") ?? "shamir";
    logger.info("the seal was replaced", { from: custody.type, to });
  }

  async #commit(record: SealRecord, previous: Uint8Array, rootKey: Uint8Array): Promise<void> {
    const { entropy, logger, stageRootKey, commitRekey } = this.#parts;
    // The ceremony of the shares may just have unsealed members, whose keys for it are used up.
    const ceremony: Ceremony = {
      nonce: entropy.bytes(NONCE_BYTES),
      barrierId: record.barrierId,
      key: createEphemeralKey(entropy),
      holders: new Map(),
    };
    const bytes = encodeSealRecord(record);
    const unable = record.type === "auto" ? await this.#members.unableToOpen(ceremony, bytes) : [];
    if (unable.length > 0) {
      throw new CeremonyRefusedError(
        `these nodes cannot use the new seal: ${unable.join(", ")}; configure the same seals there and on the leader, and restart them`,
      );
    }
    stageRootKey(rootKey);
    const { failed } = await this.#members.distribute(ceremony, rootKey, "stage");
    if (failed.length > 0) logger.warn("members did not get the next root key", { nodes: failed.join(" ") });
    const outcome = await commitRekey({ rootKey, record: bytes, previous, labels: undefined, backup: undefined });
    if (outcome === "unknown")
      throw new CeremonyRefusedError("the cluster did not report whether the new seal is in force; look at its status");
  }
}
