/** Takes the shares and approvers of a folder along when the console moves it. */
import { finishMove, planMove } from "@strongroom/workflows/shares";
import { api } from "../../../api/workflows.ts";
import type { Entry } from "../store.ts";
import { folderAt } from "./folder-at.ts";

/** Looks at a move before the secrets go. `finish` moves the shares after them, and returns what the user must know. */
export async function prepareShares(
  source: Entry,
  target: Entry,
  byServer: boolean,
): Promise<{
  readonly obstacles: readonly string[];
  finish(takes: boolean, isPartial: boolean): Promise<readonly string[]>;
}> {
  const move = { from: folderAt(source), to: folderAt(target), byServer };
  const { carried, obstacles, notes } = await planMove(api, move);
  const carry = async (isPartial: boolean): Promise<readonly string[]> => {
    try {
      const done = await finishMove(api, { ...move, isPartial }, carried);
      return [...done.steps, ...done.notes];
    } catch (error) {
      return [`The secrets have moved, but not all of their shares: ${(error as Error).message}`];
    }
  };
  const finish = async (takes: boolean, isPartial: boolean): Promise<readonly string[]> => [
    ...notes,
    ...(takes && carried.length > 0
      ? await carry(isPartial)
      : carried.map((share) => `The share with ${share} stays behind.`)),
  ];
  return { obstacles, finish };
}
