/** Plans and restores several entries, and reports each. One that fails does not stop the others. */
import { NEEDS_APPROVAL } from "@strongroom/workflows/plan-check";
import { mayWorkLater, type Restored, type RestoreResult, restoreCall, restoreEach } from "@strongroom/workflows/trash";
import { RemoteError } from "../../errors.ts";
import type { Context } from "../../input/context.ts";
import { confirm } from "../../input/question.ts";
import type { Format } from "../../output/format.ts";
import { pause } from "../../wait.ts";
import { linesOf } from "../common/shared-folder.ts";
import { effectLines, reasonOf, subjectOf } from "./restore-text.ts";
import type { PlacedEntry, Trash } from "./trash-access.ts";

export interface RunOptions {
  readonly plan: boolean;
  readonly yes: boolean;
  readonly format: Format;
}

interface Failure extends PlacedEntry {
  readonly error: string;
}

export class RestoreRun {
  readonly restored: (Restored & PlacedEntry)[] = [];
  readonly failed: Failure[] = [];
  /** The entries whose path a later deletion has too. A restore never overwrites, so only that one returns. */
  readonly superseded: PlacedEntry[] = [];
  readonly #context: Context;
  readonly #trash: Trash;
  readonly #options: RunOptions;
  /** What the plan has said about each entry, by its ID. */
  readonly #planned = new Map<string, readonly string[]>();

  constructor(context: Context, trash: Trash, options: RunOptions) {
    this.#context = context;
    this.#trash = trash;
    this.#options = options;
  }

  /** Prints lines for people, so that they do not mix with a format for programs. */
  say(lines: readonly string[]): void {
    const { terminal } = this.#context;
    if (this.#options.format === "table") terminal.out(linesOf(lines));
    else terminal.error(linesOf(lines));
  }

  /** Takes entries with the newest first, and returns the newest of each path. */
  newest(entries: readonly PlacedEntry[]): readonly PlacedEntry[] {
    const byPath = [...Map.groupBy(entries, ({ namespace, path }) => namespace + path).values()];
    this.superseded.push(...byPath.flatMap((all) => all.slice(1)));
    return byPath.flatMap((all) => all.slice(0, 1));
  }

  /** Returns false if the run would leave an entry. */
  async showPlan(entries: readonly PlacedEntry[]): Promise<boolean> {
    const paths = new Set(entries.map(({ namespace, path }) => JSON.stringify([namespace, path])));
    // What lies in a deleted mount cannot be tried before that is back.
    const follows = (entry: PlacedEntry): boolean => paths.has(JSON.stringify([entry.namespace, entry.restore_first]));
    const tried = entries.filter((entry) => !follows(entry));
    const results = this.#attempts(tried, { plans: true });
    const prospects = await this.#trash.prospects(
      entries.map((entry) => ({ ...restoreCall(entry), namespace: entry.namespace })),
    );
    let [refused, isCertain] = [0, false];
    for (const [index, entry] of entries.entries()) {
      const { restored, error }: Partial<RestoreResult<PlacedEntry>> = follows(entry)
        ? {}
        : (await results.next()).value;
      const prospect = prospects[index];
      const denial = prospect?.kind === "refused" ? prospect.reason : undefined;
      const obstacle = error === undefined ? denial : reasonOf(error);
      const effects = restored === undefined ? [] : effectLines(restored);
      this.#planned.set(entry.id, effects);
      const notes = prospect?.kind === "held" ? [...effects, `  ${NEEDS_APPROVAL}`] : effects;
      this.say([`Restore ${subjectOf(entry)}`, ...(obstacle ? [`  Not possible now: ${obstacle}`] : notes)]);
      if (obstacle !== undefined) refused++;
      isCertain ||= denial !== undefined || (error !== undefined && !mayWorkLater(entry, error));
    }
    return refused === 0 || (refused < tried.length && !isCertain);
  }

  /** Ends the plan. Returns false if only that was asked for, and throws `LocalError` if the user declines. */
  async mayRun(): Promise<boolean> {
    if (this.#options.plan) this.say(["This is the plan. Nothing was changed."]);
    else if (!this.#options.yes) await confirm(this.#context.terminal);
    return !this.#options.plan;
  }

  /**
   * The reverse of the deletions puts a mount before its contents. A client that deletes in parallel may have removed what an
   * object needs before the object, so the refused entries are tried again while others succeed.
   */
  async restore(entries: readonly PlacedEntry[]): Promise<void> {
    let left = entries;
    while (left.length > 0) {
      const before = this.restored.length;
      const refused: Failure[] = [];
      for await (const { entry, restored, error } of this.#attempts(left, { plans: false })) {
        if (restored !== undefined) this.#report({ ...restored, namespace: entry.namespace });
        // A second attempt at a gate would ask its approvers twice.
        const isInvalid = error instanceof RemoteError && error.refusal?.code === "invalid_request";
        if (error !== undefined) (isInvalid ? refused : this.failed).push({ ...entry, error: reasonOf(error) });
      }
      left = this.restored.length > before ? refused : [];
      if (left.length === 0) this.failed.push(...refused);
    }
  }

  failureLines(): readonly string[] {
    return this.failed.map((each) => `Not restored: ${subjectOf(each)} (ID ${each.id}): ${each.error}`);
  }

  supersededLines(): readonly string[] {
    return this.superseded.map(
      (each) => `An earlier deletion of ${subjectOf(each)} stays in the trash (ID ${each.id}).`,
    );
  }

  #attempts(
    entries: readonly PlacedEntry[],
    { plans }: { readonly plans: boolean },
  ): AsyncGenerator<RestoreResult<PlacedEntry>> {
    const trash = this.#trash;
    return restoreEach(({ namespace }) => trash.apiIn(namespace), entries, {
      plans,
      pause,
      oneByOne: trash.asksApproval,
    });
  }

  /** It repeats nothing that the plan has said. */
  #report(restored: Restored & PlacedEntry): void {
    this.restored.push(restored);
    const said = this.#planned.get(restored.id) ?? [];
    this.say([`Restored ${subjectOf(restored)}`, ...effectLines(restored).filter((line) => !said.includes(line))]);
  }
}
