/**
 * The collector's side of an unsealing: it takes shares from any member, and once there are enough it sends the root
 * key to all of them. There is one unsealing at a time and every valid share counts towards it. A client can withdraw
 * only the shares that came from it, so no client can displace another's.
 */
import { Alarm, equalBytes, type SecretBytes } from "@strongroom/runtime";
import type { SealFilter } from "../key-services/key-services.ts";
import type { OpenedShares } from "../open-seal.ts";
import { SealMigration } from "../seal-migration.ts";
import { decodeSealRecord, type SealRecord } from "../seal-record.ts";
import type { CeremonyJournal, JournalEntry } from "./ceremony-journal.ts";
import { beginCeremony, begunReply, CeremonyMembers, type ShareCeremony } from "./ceremony-members.ts";
import {
  type CeremonyCounts,
  type CeremonyReply,
  type GivenShare,
  type Refusal,
  type Refused,
  refusalOf,
  refused,
  type SubmittedShare,
} from "./ceremony-messages.ts";
import type { CeremonyParts } from "./ceremony-parts.ts";
import type { UnsealCeremony } from "./unseal-ceremony.ts";

interface OpenCeremony extends ShareCeremony {
  /** The client that each share came from, by the share's index. */
  readonly clients: Map<number, string>;
  /** Indices of the shares whose custodians approved that the seal is replaced. */
  readonly migrating: Set<number>;
  /** Set with the first share that is kept. */
  entry: JournalEntry | undefined;
  /** Set once the threshold is reached. */
  completion: Promise<CeremonyReply> | undefined;
}

export class CeremonyCollector {
  readonly #parts: CeremonyParts;
  readonly #members: CeremonyMembers;
  readonly #migration: SealMigration;
  readonly #journal: CeremonyJournal;
  readonly #expiry: Alarm;
  #current: OpenCeremony | undefined;

  constructor(parts: CeremonyParts, journal: CeremonyJournal) {
    this.#parts = parts;
    this.#members = new CeremonyMembers(parts);
    this.#migration = new SealMigration(parts, this.#members);
    this.#journal = journal;
    this.#expiry = new Alarm(parts, () => this.#live());
  }

  /** Works like `SealMigration.renew`. */
  renewSeal(isDue?: SealFilter): Promise<void> {
    return this.#migration.renew(isDue);
  }

  begin(): CeremonyReply {
    const current = this.#open();
    return current === undefined ? refused("not-initialized") : begunReply(current);
  }

  counts(): CeremonyReply {
    const current = this.#live();
    if (current !== undefined) return { type: "counts", counts: countsOf(current.approval) };
    const bytes = this.#parts.sealRecord();
    if (bytes === undefined) return refused("not-initialized");
    const { threshold, shares } = decodeSealRecord(bytes);
    return { type: "counts", counts: { progress: 0, threshold, shares } };
  }

  /** Takes a share that was given to this node. */
  async takeOwn(given: SubmittedShare): Promise<CeremonyReply> {
    const current = this.#open();
    return current === undefined ? refused("not-initialized") : this.#take(current, given);
  }

  /** Takes a share that was given to another member. */
  async takeFrom(
    caller: number,
    request: GivenShare & { readonly type: string; readonly client: string },
  ): Promise<CeremonyReply> {
    const current = this.#live();
    if (current === undefined || !equalBytes(current.nonce, request.nonce)) return refused("no-such-ceremony");
    const { client } = request;
    const migrate = request.type === "migration-share";
    return this.#members.receive(current, caller, request, (share) => this.#take(current, { share, client, migrate }));
  }

  /** Discards the shares that came from `client`. */
  withdraw(client: string): CeremonyReply {
    const current = this.#live();
    if (current !== undefined && current.completion === undefined) {
      const withdrawn = [...current.clients].filter(([, from]) => from === client).map(([index]) => index);
      current.approval.withdraw(withdrawn);
      for (const index of withdrawn) {
        current.clients.delete(index);
        current.migrating.delete(index);
      }
      if (withdrawn.length > 0) {
        current.entry?.withdrawn(withdrawn);
        this.#parts.logger.info("a client withdrew its key shares", { shares: withdrawn.length });
      }
    }
    return this.counts();
  }

  /** Wipes the collected shares. Idempotent. */
  close(): void {
    this.#expiry.set(undefined);
    this.#current?.entry?.end("interrupted");
    this.#current?.approval.close();
    this.#current = undefined;
  }

  /** Works like `close`, but a ceremony that has all its shares goes on to unseal the members. */
  abandon(): void {
    if (this.#current?.completion === undefined) this.close();
  }

  async #take(current: OpenCeremony, { share, client, migrate }: SubmittedShare): Promise<CeremonyReply> {
    const { approval } = current;
    const result = approval.offer(share, this.#parts.clock.monotonicMs());
    switch (result.type) {
      case "invalid-share":
      case "wrong-share":
        current.entry?.wrongShare();
        return refused(result.type);
      case "closed":
        return refused("no-such-ceremony");
      case "duplicate":
        if (migrate) current.migrating.add(result.index);
        return { type: "taken", counts: countsOf(approval), index: result.index, duplicate: true };
      case "surplus": {
        const reply = (await current.completion) ?? refused("no-such-ceremony");
        return reply.type === "complete" ? { ...reply, index: result.index } : reply;
      }
      case "accepted":
        current.clients.set(result.index, client);
        if (migrate) current.migrating.add(result.index);
        current.entry ??= this.#journal.open("unseal", { ceremony: approval, labels: this.#parts.custodianLabels() });
        current.entry.given(result.index);
        this.#expiry.set(approval.expiresAtMs);
        if (result.ready) {
          current.completion = this.#complete(current, result.index);
          return current.completion;
        }
        if (
          result.progress === 1 &&
          !migrate &&
          (await this.#nobodyIsSealed(current)) &&
          current.completion === undefined
        ) {
          current.entry.end("complete", { opened: [], failed: [] });
          this.#closeIfCurrent(current);
        }
        return { type: "taken", counts: countsOf(approval), index: result.index, duplicate: false };
    }
  }

  async #complete(current: OpenCeremony, index: number): Promise<CeremonyReply> {
    const reply = await this.#unseal(current, index);
    if (reply.type === "complete") current.entry?.end("complete", { opened: reply.opened, failed: reply.failed });
    else current.entry?.end("failed");
    this.#closeIfCurrent(current);
    return reply;
  }

  async #unseal(current: OpenCeremony, index: number): Promise<CeremonyReply> {
    const { approval, migrating, recordBytes } = current;
    const counts = countsOf(approval);
    const isMigration = migrating.size === approval.record.threshold;
    let keys: OpenedShares | undefined;
    try {
      keys = await approval.complete(this.#parts.keyWrap);
      const unsealed = await this.#openSealed(current, keys.rootKey);
      if (!("opened" in unsealed)) return unsealed;
      const complete = { type: "complete", counts, index, ...unsealed } as const;
      if (!isMigration) return complete;
      const migration = await this.#migration.run(recordBytes, keys.sharesKey.expose());
      return { ...complete, migration };
    } catch (error) {
      this.#parts.logger.error("the key shares are correct, but this node could not be unsealed with them", {
        cause: String(error),
      });
      return refused(refusalOf(error));
    } finally {
      keys?.sharesKey.wipe();
      keys?.rootKey?.wipe();
    }
  }

  /** Unseals all sealed nodes. Returns the ids of those that are unsealed, and of those that failed. */
  async #openSealed(
    current: OpenCeremony,
    keyOfShares: SecretBytes | undefined,
  ): Promise<{ readonly opened: number[]; readonly failed: number[] } | Refused> {
    using rootKey = keyOfShares ?? (await this.#rootKeyOf(current.approval.record));
    let refusal = await this.#openOwn(rootKey);
    if (refusal === "unseal-failed") return refused(refusal);
    const { given: opened, failed } = await this.#members.distribute(current, rootKey.expose(), "deliver");
    // A member that is unsealed by now may attest what this node could not prove by itself.
    if (refusal === "state-unproven" && opened.length > 0) refusal = await this.#openOwn(rootKey);
    const { nodeId } = this.#parts;
    if (refusal === undefined) return { opened: [nodeId, ...opened], failed };
    if (opened.length === 0) return refused(refusal);
    return { opened, failed: [nodeId, ...failed] };
  }

  /** For shares that only authorise operations. An unsealed node needs no key service to unseal others. */
  async #rootKeyOf(record: SealRecord): Promise<SecretBytes> {
    const { keyServices, isOpen, rootKey } = this.#parts;
    if (isOpen()) return rootKey();
    const opened = await keyServices.open(record);
    opened.unsealKey.wipe();
    return opened.rootKey;
  }

  /** The reason why this node could not be unsealed, or undefined if it is unsealed. */
  async #openOwn(rootKey: SecretBytes): Promise<Refusal | undefined> {
    const { isOpen, onOpened, logger } = this.#parts;
    try {
      if (!isOpen()) await onOpened(rootKey.expose());
      return undefined;
    } catch (error) {
      logger.error("the key shares are correct, but this node could not be unsealed with them", {
        cause: String(error),
      });
      return refusalOf(error);
    }
  }

  /**
   * True if no member is sealed. A share is then useless and is not kept. A member that does not respond may be sealed.
   */
  async #nobodyIsSealed(current: OpenCeremony): Promise<boolean> {
    if (!this.#parts.isOpen()) return false;
    const asked = this.#members.others().map(async (member) => (await this.#members.askForProof(current, member)).open);
    const answers = await Promise.allSettled(asked);
    return answers.every((answer) => answer.status === "fulfilled" && answer.value);
  }

  #closeIfCurrent(current: OpenCeremony): void {
    if (this.#current === current) this.close();
    else current.approval.close();
  }

  /** The open ceremony, unless it has expired or the seal has changed since. */
  #live(): OpenCeremony | undefined {
    const current = this.#current;
    if (current === undefined) return undefined;
    const record = this.#parts.sealRecord();
    const stale = record === undefined || !equalBytes(record, current.recordBytes);
    if (!stale && !current.approval.isClosed(this.#parts.clock.monotonicMs())) return current;
    if (current.completion !== undefined) {
      // The last share has closed the ceremony, and `#complete` records how it ends.
      this.#expiry.set(undefined);
      this.#current = undefined;
      return undefined;
    }
    current.entry?.end(stale ? "interrupted" : "expired");
    this.close();
    return undefined;
  }

  /** The open ceremony, or a new one. Undefined before init. */
  #open(): OpenCeremony | undefined {
    const live = this.#live();
    if (live !== undefined) return live;
    const begun = beginCeremony(this.#parts);
    if (begun === undefined) return undefined;
    this.#current = { ...begun, clients: new Map(), migrating: new Set(), entry: undefined, completion: undefined };
    this.#expiry.set(begun.approval.expiresAtMs);
    return this.#current;
  }
}

function countsOf({ progress, record }: UnsealCeremony): CeremonyCounts {
  return { progress, threshold: record.threshold, shares: record.shares };
}
