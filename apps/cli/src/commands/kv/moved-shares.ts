/** What `kv move` does about the shares and the approvers of a folder. */
import { finishMove, type Move, type MovePlan, planMove } from "@strongroom/workflows/shares";
import { LocalError, RemoteError } from "../../errors.ts";
import type { Connection } from "../../http/connection.ts";
import type { Context } from "../../input/context.ts";
import { explained, folderIfAny, linesOf, warn } from "../common/shared-folder.ts";

export const SHARES_FLAG = {
  shares: {
    kind: "string",
    value: "CHOICE",
    values: ["take", "leave", "only"],
    help: "Go on although a gate or a share is in the way: take the folder's shares and approvers along, or leave them. With only, they follow secrets that have moved already.",
  },
} as const;

export interface Moving {
  /** Both paths have their mounts. */
  readonly source: string;
  readonly destination: string;
  readonly isFolder: boolean;
  /** The server sees only single secrets, and so moves no share by itself. */
  readonly inSteps: boolean;
  readonly choice: string | undefined;
}

/**
 * Looks at a move before the secrets go, and returns the function that finishes it if shares go along. That returns a sentence
 * for each. Throws `RemoteError` if the move would shed a gate or a share without the operator's choice.
 */
export async function prepareShares(
  context: Context,
  connection: Connection,
  moving: Moving,
): Promise<((isPartial?: boolean) => Promise<string>) | undefined> {
  const { choice, isFolder } = moving;
  if (choice !== undefined && !SHARES_FLAG.shares.values.some((value) => value === choice)) {
    throw new LocalError(`Invalid -shares "${choice}": use one of ${SHARES_FLAG.shares.values.join(", ")}.`);
  }
  const planned = await planShares(connection, moving);
  if (planned === undefined) return undefined;
  const { source, move, carried, obstacles, notes, isUnknown } = planned;
  if (isUnknown && isFolder && (moving.inSteps || choice === "only"))
    warn(context, [`The shares of ${move.from.path} cannot be listed. If it has any, they do not move along.`]);
  if (choice === undefined && obstacles.length > 0) {
    const remedies = [
      "Nothing was moved. Choose an empty destination that has the same approvers and the same restrictions in policies.",
      "To move anyway, give -shares=take or -shares=leave.",
    ];
    throw new RemoteError(linesOf([...obstacles, ...remedies]).trimEnd(), 400);
  }
  const left = choice === "leave" ? carried.map((share) => `The share with ${share} stays behind.`) : [];
  const held = connection.approval && !connection.approval.waits && carried.length > 0 && choice === "take";
  warn(context, [
    ...obstacles,
    ...notes,
    ...left,
    ...(held ? ["If this move is held, repeat it with -shares=only after it has run."] : []),
  ]);
  if (carried.length === 0 || choice === "leave") return undefined;
  return async (isPartial = false) => {
    const done = await explained(finishMove(source.api, { ...move, isPartial }, carried)).catch((error: unknown) => {
      warn(context, ["The secrets have moved, but not all of their shares. Repeat the command with -shares=only."]);
      throw error;
    });
    warn(context, done.notes);
    return linesOf(done.steps);
  };
}

/** Changes nothing. Returns undefined unless both ends are in engines with folders. */
export async function planShares(
  connection: Connection,
  { isFolder, choice, inSteps, ...paths }: Moving,
): Promise<
  (MovePlan & { readonly source: { readonly api: Parameters<typeof planMove>[0] }; readonly move: Move }) | undefined
> {
  const source = await folderIfAny(connection, paths.source);
  const destination = source && (await folderIfAny(connection, paths.destination));
  if (source === undefined || destination === undefined) return undefined;
  const [from, to] = [source.folder, destination.folder].map((each) =>
    isFolder ? each : { ...each, path: each.path.slice(0, -1) },
  );
  const move = { from, to, byServer: choice === undefined && !inSteps } as Move;
  return { source, move, ...(await explained(planMove(source.api, move))) };
}
