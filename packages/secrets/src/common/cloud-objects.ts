/**
 * Rows that own objects in a cloud, such as a roleset with its service account. No lease undoes these. Instead, the row
 * `changes/FOLDER/NAME` lists each object before it is created or given up, and a sweep deletes the listed objects that
 * the row does not own. So a change that fails at any step leaves the row as it was, and nothing else (ADR 63).
 */
import { boundedWork, CLAIM_MS, WORK_MS, type Work } from "@strongroom/cloud/engines";
import {
  type EffectResponse,
  type EngineTransactions,
  type HeldLease,
  type JobContext,
  type JobKind,
  LogicalError,
  type LogicalResponse,
  type LogicalStorage,
  NamedRows,
  type OutsideChange,
  type RequestContext,
  type RevokeContext,
  type RowReader,
  refused,
  type TrashRule,
} from "@strongroom/logical";
import { asError, randomUuid } from "@strongroom/runtime";

interface CloudObject {
  /** Is equal for descriptions of the same object, and names it in the log. */
  readonly id: string;
}

export interface Pausable {
  /** The row was imported, and its objects belong to the old server until the cut-over. */
  readonly paused?: true;
}

export const PAUSED_FIELD = {
  paused: {
    type: "bool",
    default: true,
    description: "False ends the pause of an imported object, and changes nothing else.",
  },
} as const;

interface OwnerKind<Row extends object, Item> {
  readonly rows: NamedRows<Row>;
  objectsOf(row: Row): readonly Item[];
  /** Returns the function that deletes an object. Its result is false if the object may only be invisible yet. */
  remover(storage: RowReader, work: Work): (object: Item) => OutsideChange<boolean>;
}

export interface Change<Row, Item> {
  readonly work: Work;
  readonly before: Row | undefined;
  /** Returns true if the row owns the object, or if an earlier change may have left it. */
  readonly isOwn: (object: Item) => boolean;
  /** Records objects. Call it before any of them is created, and again with the IDs that the provider has chosen. */
  readonly announce: (objects: readonly Item[]) => Promise<void>;
}

interface Listed<Item> {
  readonly object: Item;
  readonly sinceMs: number;
}

interface ChangeRow<Item> {
  /** Identifies the request or job that works on the objects; "" for none. */
  readonly claim: string;
  /** The end of the claim, or without one the time of the next sweep. */
  readonly dueMs: number;
  readonly listed: readonly Listed<Item>[];
  readonly error?: string | undefined;
}

interface Claim {
  readonly context: EngineTransactions;
  readonly name: string;
  readonly id: string;
}

const MAX_LISTED = 1000;
const GIVE_UP_MS = 7 * 86_400_000;

export class CloudObjects<Row extends Pausable, Item extends CloudObject> {
  /** Sweeps after a crash or a failure, and reports an object that cannot be deleted to `sys/expiring`. */
  readonly job: JobKind;
  readonly #kind: OwnerKind<Row, Item>;
  readonly #changes: NamedRows<ChangeRow<Item>>;

  constructor(kind: OwnerKind<Row, Item>) {
    this.#kind = kind;
    const changes = new NamedRows<ChangeRow<Item>>({
      folder: `changes/${kind.rows.folder}`,
      noun: "change",
      format: 1,
    });
    this.#changes = changes;
    this.job = {
      rows: changes.folder,
      limitMs: WORK_MS + 10_000,
      plan: (storage, name) => {
        const row = changes.read(storage, name);
        return row && { dueMs: row.dueMs };
      },
      subject: (storage, name) => ({ paths: [kind.rows.path(name)], error: changes.read(storage, name)?.error }),
      run: (context, name) => this.#sweepLater(context, name),
    };
  }

  /**
   * Returns the effect that stores the result of `make`, or deletes the row if that is undefined. Throws `LogicalError`
   * while another change of the row runs.
   */
  change(
    { storage, nowMs, entropy }: RequestContext,
    name: string,
    make: (change: Change<Row, Item>) => Promise<Row | undefined>,
  ): EffectResponse {
    const [before, pending] = [this.#kind.rows.read(storage, name), this.#changes.read(storage, name)];
    if (before?.paused) throw refused(`${name} is paused, because the old server uses it: run \`strongroom cut-over\``);
    if (pending !== undefined && pending.claim !== "" && pending.dueMs > nowMs)
      throw busy(`another change of ${name} has not ended: try again in a few minutes`);
    const id = randomUuid(entropy);
    const listed = withObjects(pending?.listed ?? [], before ? this.#kind.objectsOf(before) : [], nowMs);
    this.#changes.write(storage, name, { claim: id, dueMs: nowMs + CLAIM_MS, listed });
    return {
      kind: "effect",
      run: async (context) => {
        const [claim, work] = [{ context, name, id }, boundedWork(context)];
        const after = await make({
          work,
          before,
          isOwn: (object) => listed.some((each) => each.object.id === object.id),
          announce: (objects) => this.#announce(claim, objects),
        }).catch(async (error: unknown) => {
          // The last call may still take effect, so the sweep waits. If this write fails, the claim lapses.
          await this.#release(claim, { done: new Set() }).catch(() => undefined);
          throw error;
        });
        await this.#update(claim, (rows) => {
          if (after === undefined) this.#kind.rows.delete(rows, name);
          else this.#kind.rows.write(rows, name, after);
        });
        const error = await this.#sweep(claim, work);
        return { kind: "empty", ...(error && { warnings: [`old objects are deleted later: ${error}`] }) };
      },
    };
  }

  /** Deletes the row, and then its objects unless it is paused. Throws as `change`. */
  delete(context: RequestContext, name: string): LogicalResponse {
    const { rows } = this.#kind;
    const row = rows.read(context.storage, name);
    const ownsObjects = row !== undefined && this.#kind.objectsOf(row).length > 0;
    if (!row?.paused && (ownsObjects || this.#changes.read(context.storage, name) !== undefined))
      return this.change(context, name, () => Promise.resolve(undefined));
    rows.delete(context.storage, name);
    return { kind: "empty" };
  }

  /** Returns the rule for the rows that `delete` removes without a change in the cloud. `except` describes the others. */
  trashRule(except: string): TrashRule {
    return {
      except,
      restore: ({ storage }, deleted, { name = "" }) => {
        // Its request may be about to store another row, or its sweep to delete what this one owns.
        if (this.#changes.read(storage, name) !== undefined)
          throw busy(`another change of ${name} has not ended: try again in a few minutes`);
        deleted.putBack();
        return [];
      },
    };
  }

  /** Stores a paused row whose objects another server has created. Without `row`, it ends the pause. Throws `LogicalError`. */
  adopt(context: RequestContext, name: string, row: Row | undefined): LogicalResponse {
    const [{ storage }, { rows }] = [context, this.#kind];
    const before = rows.read(storage, name);
    if (row !== undefined && ((before !== undefined && !before.paused) || this.#changes.read(storage, name)))
      throw refused(`${name} has objects of its own in the cloud: delete it first`);
    const { paused: _, ...rest } = row ?? rows.require(storage, name);
    rows.write(storage, name, { ...rest, ...(row && { paused: true }) } as Row);
    return { kind: "empty" };
  }

  /** Names the objects of the rows and of their unfinished changes, for `Backend.leftBehind`. */
  async names(storage: LogicalStorage, limit: number): Promise<readonly string[]> {
    const { rows } = this.#kind;
    const ids = new Set<string>();
    for (const name of new Set([...(await storage.list(rows.folder)), ...(await storage.list(this.#changes.folder))])) {
      if (ids.size > limit) break;
      const row = rows.read(storage, name);
      for (const { id } of row && !row.paused ? this.#kind.objectsOf(row) : []) ids.add(id);
      for (const { object } of this.#changes.read(storage, name)?.listed ?? []) ids.add(object.id);
      await storage.pacer.step();
    }
    return [...ids];
  }

  async #sweepLater(context: JobContext, name: string): Promise<void> {
    const id = randomUuid(context.entropy);
    const isClaimed = await context.write((storage) => {
      const row = this.#changes.read(storage, name);
      if (row === undefined || row.dueMs > context.nowMs()) return false;
      this.#changes.write(storage, name, { ...row, claim: id, dueMs: context.nowMs() + CLAIM_MS });
      return true;
    });
    if (isClaimed) await this.#sweep({ context, name, id }, boundedWork(context));
  }

  /** Deletes the listed objects that the row does not own, and ends the claim. Returns the first error. */
  async #sweep(claim: Claim, work: Work): Promise<string | undefined> {
    const { context, name } = claim;
    const { surplus, remove } = await context.read((storage) => ({
      surplus: this.#surplus(storage, name, this.#changes.read(storage, name)?.listed ?? []),
      remove: this.#kind.remover(storage, work),
    }));
    const done = new Set<string>();
    let error: string | undefined;
    for (const { object, sinceMs } of surplus) {
      const ageMs = context.nowMs() - sinceMs;
      try {
        if ((await remove(object).orRepeated()) || ageMs >= CLAIM_MS) done.add(object.id);
        else error ??= `the provider has not confirmed that the ${object.id} is gone`;
      } catch (thrown) {
        const { message } = asError(thrown);
        if (ageMs < GIVE_UP_MS || work.signal.aborted) error ??= message;
        else {
          context.warn(`delete the ${object.id} by hand, which has failed for a week: ${message}`);
          done.add(object.id);
        }
      }
      if (work.signal.aborted) break;
    }
    await this.#release(claim, { done, error });
    return error;
  }

  #announce(claim: Claim, objects: readonly Item[]): Promise<void> {
    return this.#update(claim, (storage, row) => {
      const listed = withObjects(row.listed, objects, claim.context.nowMs());
      if (listed.length > MAX_LISTED)
        throw busy("too many objects of earlier changes are not deleted yet: see `strongroom expiring`");
      this.#changes.write(storage, claim.name, { ...row, listed });
    });
  }

  #release(claim: Claim, { done, error }: { done: ReadonlySet<string>; error?: string | undefined }): Promise<void> {
    const { context, name } = claim;
    return this.#update(claim, (storage, row) => {
      const listed = this.#surplus(storage, name, row.listed).filter(({ object }) => !done.has(object.id));
      if (listed.length === 0) this.#changes.delete(storage, name);
      else this.#changes.write(storage, name, { claim: "", dueMs: context.nowMs() + CLAIM_MS, listed, error });
    });
  }

  #surplus(storage: RowReader, name: string, listed: readonly Listed<Item>[]): readonly Listed<Item>[] {
    const row = this.#kind.rows.read(storage, name);
    const owned = new Set(row && this.#kind.objectsOf(row).map(({ id }) => id));
    return listed.filter(({ object }) => !owned.has(object.id));
  }

  /** Runs a transaction. Throws `LogicalError` if the claim has passed to another request or job. */
  #update({ context, name, id }: Claim, body: (storage: LogicalStorage, row: ChangeRow<Item>) => void): Promise<void> {
    return context.write((storage) => {
      const row = this.#changes.read(storage, name);
      if (row?.claim !== id) throw busy(`the change of ${name} has taken too long: try again`);
      body(storage, row);
    });
  }
}

/**
 * Judges a lease whose credential the provider does not have. Throws `LogicalError` while the credential may still become
 * visible, so that the revocation is tried again. `unproven` names a credential that was only searched for by its mark.
 */
export function requireSettled(context: RevokeContext, lease: HeldLease, unproven: string | undefined): void {
  if (context.nowMs - lease.issueTimeMs < CLAIM_MS) {
    const message = "the provider does not show the new credential yet: the revocation is repeated for a few minutes";
    throw new LogicalError("external_error", message);
  }
  if (unproven !== undefined)
    context.warn(`the lease has no ID of the ${unproven}, and a search finds none: delete it by hand if it exists`);
}

function withObjects<Item extends CloudObject>(
  listed: readonly Listed<Item>[],
  objects: readonly Item[],
  sinceMs: number,
): readonly Listed<Item>[] {
  const all = [...listed, ...objects.map((object) => ({ object, sinceMs }))];
  return [...new Map(all.map((each) => [each.object.id, each])).values()];
}

function busy(message: string): LogicalError {
  return new LogicalError("overloaded", message, { fromState: true });
}
