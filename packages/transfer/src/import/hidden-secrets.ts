/**
 * The secrets of an object that no read shows. The record has their digest and the destination's stamp of the object, so an
 * import replaces its own placeholder or an earlier password, and one that was entered here only if that was in the
 * rehearsal of a move.
 */

import { RefusedError } from "../failures.ts";
import { tryRow } from "../snapshot/errors.ts";
import type { ImportRun, Join } from "./import-run.ts";
import type { Body, Item } from "./kind.ts";

const KEPT = "its secret here was not written by this import, and is kept";

/** The secrets of one object during one attempt to copy it. */
export class HiddenSecrets {
  readonly join: Join | undefined;
  /** Why the object here lacks the source's secrets. */
  problem: string | undefined;
  readonly #run: ImportRun;
  readonly #item: Item;
  readonly #key: string;
  readonly #digest: string;
  /** The secret texts that imports have written, and those that this one writes. */
  readonly #fields: readonly string[];
  #isOwn: Promise<boolean> | undefined;

  constructor(run: ImportRun, item: Item) {
    const join = item.selected ? tryRow(() => run.joinOf?.(item), String) : undefined;
    this.join = typeof join === "string" ? undefined : join;
    this.problem = typeof join === "string" ? join : undefined;
    this.#run = run;
    this.#item = item;
    this.#key = `${item.path}?secrets`;
    this.#digest = this.join === undefined ? "" : run.record.digest(item.path, this.join.secrets);
    const texts = Object.entries(this.join?.secrets ?? {}).filter(([, value]) => value && typeof value === "string");
    this.#fields = [...new Set([...(run.record.get(this.#key)?.fields ?? []), ...texts.map(([name]) => name)])];
  }

  /** The first fields of a write. They remove each secret that the source has cleared, and that the join omits. */
  get blanks(): Body {
    return Object.fromEntries(this.join === undefined ? [] : this.#fields.map((name) => [name, ""]));
  }

  get wereImported(): boolean {
    return Boolean(this.#run.record.get(this.#key)?.digest);
  }

  get #isRehearsed(): boolean {
    return this.join !== undefined && this.#run.record.isRehearsed(this.#key);
  }

  /** True if the source has secrets that an existing object has not got yet, and may get. Otherwise it may set `problem`. */
  async areDue(found: Item, isUntouched: boolean): Promise<boolean> {
    if (this.join === undefined) return false;
    const { digest, here } = this.#run.record.get(this.#key) ?? {};
    if (digest === this.#digest)
      return this.#isRehearsed && here !== undefined && here !== (await this.#stampOf(found));
    if (await this.mayReplace(found, isUntouched)) return true;
    this.problem = KEPT;
    return false;
  }

  /** True if the secrets that `found` has are none, placeholders, or those of an earlier import. */
  mayReplace(found: Item | undefined, isUntouched: boolean): Promise<boolean> {
    const { record } = this.#run;
    const judge = async (): Promise<boolean> => {
      const isImported = record.get(this.#item.path) !== undefined;
      if (found === undefined) return true;
      if (this.join?.fits !== undefined) return this.join.fits(found, isImported);
      const { here, partial } = record.get(this.#key) ?? {};
      if (partial || this.#isRehearsed || (isUntouched && !isImported)) return true;
      return here !== undefined && here === (await this.#stampOf(found));
    };
    this.#isOwn ??= judge();
    return this.#isOwn;
  }

  /** True if the destination stores nothing at the object's path. */
  async isAbsent(item: Item): Promise<boolean> {
    return (await this.#stampOf(item)) === "";
  }

  /** Notes a write before it is sent, so that the run after an interruption knows the secrets as its own. */
  async announced<T>(write: () => Promise<T>): Promise<T> {
    if (this.join === undefined || this.join.fits !== undefined) return write();
    const { record } = this.#run;
    const before = record.get(this.#key);
    record.set(this.#key, { digest: "", partial: true, fields: this.#fields });
    await record.save();
    try {
      return await write();
    } catch (error) {
      if (error instanceof RefusedError && error.status < 500) record.set(this.#key, before);
      throw error;
    }
  }

  /** Records a write to an object whose secrets `mayReplace` has allowed to replace. */
  async written(stored: Item): Promise<void> {
    const { record } = this.#run;
    const { kind } = this.#item;
    // A user has a mark of its own, which its next password removes.
    if (this.join === undefined && (kind.secrets === undefined || kind.bridged)) return;
    const here = this.join?.fits === undefined && !this.#run.plans ? await this.#stampOf(stored) : undefined;
    const digest = this.join === undefined ? (record.get(this.#key)?.digest ?? "") : this.#digest;
    if (this.join !== undefined || here !== undefined)
      record.set(this.#key, { digest, fields: this.#fields, ...(here && { here }) });
  }

  /** Returns undefined if the object has no stamp, or the token may not ask. */
  async #stampOf({ namespace, path }: Item): Promise<string | undefined> {
    const body = JSON.stringify({ path: path.slice(namespace.length) });
    const request = { method: "PUT", path: `${namespace}sys/import-record-stamp`, body } as const;
    const stamp = (await this.#run.target.call(request, [400, 403, 404, 405])).json?.data?.["stamp"];
    return typeof stamp === "string" ? stamp : undefined;
  }
}
