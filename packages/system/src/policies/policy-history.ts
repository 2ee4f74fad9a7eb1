/**
 * The versions of policies, in the identity store of their namespace (docs/formats/policies.md). The text in force stays in
 * the policy's own row, so a request reads nothing of this.
 */
import { createHash } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import type { CoreServices } from "@strongroom/core/endpoint";
import { JsonRow } from "@strongroom/logical";
import { BUILT_IN_POLICIES, isImmutablePolicy } from "@strongroom/policy";
import type { Transaction } from "@strongroom/storage";

export type HistoryServices = Pick<CoreServices, "identities" | "policies">;

/** The write that brought a text. It has only its number if that write was before cluster version 9. */
export interface PolicyVersion {
  readonly number: number;
  readonly createdMs?: number;
  /** The display name of the token. */
  readonly actor?: string;
  readonly entityId?: string;
  /** The version whose text a rollback has restored. */
  readonly restoredFrom?: number | undefined;
}

export interface History {
  /** The number of the last write. A write that keeps the text raises it too, but adds no version. */
  readonly number: number;
  readonly modifiedMs?: number;
  readonly casRequired: boolean;
  readonly expiresMs?: number | undefined;
  /** The time at which the policy was deleted, or has expired. */
  readonly endedMs?: number;
  /** Oldest first. */
  readonly versions: readonly PolicyVersion[];
}

/** The next event of a policy: its expiry, or the end of its history. */
export interface PolicyEnd {
  readonly name: string;
  readonly dueMs: number;
  readonly expires: boolean;
}

const KEPT_VERSIONS = 20;
/** A policy that was deleted or has expired can be restored for this long. */
const KEPT_AFTER_END_MS = 30 * 86_400_000;
const ACTOR_CHARACTERS = 128;

export const ENDS_FOLDER = "policy-ends/";
export const END: JsonRow<PolicyEnd> = new JsonRow("the end of a policy", { version: 1 });
const HISTORY = new JsonRow<History>("the history of a policy", { version: 1 });
const TEXT = new JsonRow<{ readonly text: string }>("a former text of a policy", { version: 1 });
/** Stands for a policy that was last written before cluster version 9, and for `default` as it is shipped. */
const UNRECORDED: History = { number: 1, casRequired: false, versions: [{ number: 1 }] };

/** One policy with its versions, in one transaction. */
export class VersionedPolicy {
  readonly #services: HistoryServices;
  readonly #tx: Transaction;
  readonly #name: string;
  readonly #id: string;
  readonly #nowMs: number;

  /** `name` is in canonical form. */
  constructor(services: HistoryServices, tx: Transaction, name: string, nowMs: number) {
    this.#services = services;
    this.#tx = tx;
    this.#name = name;
    this.#id = createHash("sha256").update(name).digest("hex");
    this.#nowMs = nowMs;
  }

  /** Undefined if the name has no policy and no kept versions. A policy ends at its time, before its job has run. */
  history(): History | undefined {
    const history = HISTORY.read(this.#view(), `policy-history/${this.#id}`);
    if (history === undefined) {
      if (isImmutablePolicy(this.#name)) return { number: 0, casRequired: false, versions: [] };
      return this.#storedText() === undefined ? undefined : UNRECORDED;
    }
    const { expiresMs = Number.POSITIVE_INFINITY } = history;
    return expiresMs <= this.#nowMs ? { endedMs: expiresMs, ...history } : history;
  }

  /** The history of a policy that is in force. */
  current(): History | undefined {
    const history = this.history();
    return history?.endedMs === undefined ? history : undefined;
  }

  /** The text that the policy had after the write with this number, if it is kept. */
  textOf(number: number): { readonly version: PolicyVersion; readonly text: string } | undefined {
    const history = this.history();
    const version = history?.versions.findLast((each) => each.number <= number);
    if (history === undefined || version === undefined || number > history.number) return undefined;
    const former = TEXT.read(this.#view(), this.#textPath(version))?.text;
    const text = former ?? (version === history.versions.at(-1) ? this.#storedText() : undefined);
    return text === undefined ? undefined : { version, text };
  }

  /**
   * Records a write, before the policy gets `text`. A name that is used again begins a new history, unless the write restores
   * one of its versions.
   */
  record(
    text: string,
    { actor = "", ...author }: Omit<PolicyVersion, "number" | "createdMs">,
    settings: Pick<History, "casRequired" | "expiresMs">,
  ): void {
    const found = this.history();
    const before = found?.endedMs === undefined || author.restoredFrom !== undefined ? found : undefined;
    const number = (before?.number ?? 0) + 1;
    const isSame = before !== undefined && before.endedMs === undefined && this.#storedText() === text;
    if (before !== undefined && !isSame) this.#keepText(before);
    const added = { number, createdMs: this.#nowMs, actor: actor.slice(0, ACTOR_CHARACTERS).toWellFormed(), ...author };
    const versions = [...(before?.versions ?? []), ...(isSame ? [] : [added])].slice(-KEPT_VERSIONS);
    const dropped = before === undefined ? found?.versions : before.versions.filter((each) => !versions.includes(each));
    this.#deleteTexts(dropped ?? []);
    const { expiresMs } = settings;
    this.#write({ number, modifiedMs: this.#nowMs, ...settings, versions }, expiresMs);
  }

  /** Deletes the policy, and keeps its versions for a time. Throws `LogicalError` for a built-in one. */
  delete(): void {
    const history = this.history();
    if (history !== undefined && this.#storedText() !== undefined) {
      const { endedMs = this.#nowMs } = history;
      this.#keepText(history);
      this.#write({ ...history, endedMs }, endedMs + KEPT_AFTER_END_MS);
    }
    this.#services.policies.delete(this.#tx, this.#name);
  }

  /** Gives a deleted policy its history again. It keeps only its last version if its name has had another history since. */
  revive(history: History): void {
    const { endedMs: _ended, ...found } = this.history() ?? UNRECORDED;
    const isSame = isDeepStrictEqual(found, history);
    this.#deleteTexts(isSame ? history.versions.slice(-1) : found.versions);
    this.#write(isSame ? history : { ...history, versions: history.versions.slice(-1) }, history.expiresMs);
  }

  /** Deletes the versions of a policy that has ended. */
  forget(): void {
    this.#deleteTexts(this.history()?.versions ?? []);
    for (const folder of ["policy-history/", ENDS_FOLDER]) this.#view().delete(folder + this.#id);
  }

  #write(history: History, dueMs: number | undefined): void {
    const view = this.#view();
    const endPath = ENDS_FOLDER + this.#id;
    HISTORY.write(view, `policy-history/${this.#id}`, history);
    if (dueMs !== undefined)
      END.write(view, endPath, { name: this.#name, dueMs, expires: history.endedMs === undefined });
    else if (view.exists(endPath)) view.delete(endPath);
  }

  /** Copies the text of the policy's row, which is about to be replaced. */
  #keepText({ versions }: History): void {
    const [last, text] = [versions.at(-1), this.#storedText()];
    if (last !== undefined && text !== undefined) TEXT.write(this.#view(), this.#textPath(last), { text });
  }

  #deleteTexts(versions: readonly PolicyVersion[]): void {
    for (const version of versions) this.#view().delete(this.#textPath(version));
  }

  /** Also finds the text of an expired policy whose row is still there. */
  #storedText(): string | undefined {
    return (this.#services.policies.stored(this.#tx, this.#name) ?? BUILT_IN_POLICIES.get(this.#name))?.text;
  }

  #textPath({ number }: PolicyVersion): string {
    return `policy-texts/${this.#id}-${number}`;
  }

  #view() {
    return this.#services.identities.rows.view(this.#tx);
  }
}
