/**
 * What a feature declares about the rows that it stores for a secret (ADR 137). A move, a deletion and a restore call these
 * declarations in their transaction, and know no feature. `belongings.ts` lists them.
 */
import {
  type DeletedRows,
  LogicalError,
  type Mandate,
  type Mounted,
  type MoveFinding,
  type OtherPaths,
  type PrepareContext,
  type RequestContext,
  type RestoreContext,
  type RowReader,
  type Touch,
} from "@strongroom/logical";

/** `Surveyed` is what the feature must list before a move, since a transaction that writes cannot list. */
export interface Belonging<Surveyed = unknown> {
  /** The starts of the paths of its rows. A test finds a row for a secret that no feature has declared. */
  readonly rows: readonly string[];
  /** Those that a move leaves under the old name, each with the reason. */
  readonly stays?: Readonly<Record<string, string>>;
  survey?(scope: SurveyScope): Promise<Surveyed>;
  /** Judges a move, and writes nothing. `surveyed` is undefined in a batch, which has no preparation. */
  planMove(move: Move, surveyed: Surveyed | undefined): Promise<MoveStep>;
  /** Set if a client behind a gate can have such a thing approved, and so also its move. */
  readonly approval?: ApprovedBelonging;
  /** Runs when the secret is deleted, with or without the trash. */
  remove?(context: Pick<RequestContext, "storage" | "trash">, name: string): void;
  /** Writes nothing. Its result runs once the secret is back, and returns warnings. */
  planRestore?(context: RestoreContext, deleted: DeletedRows, name: string): RestoreStep | Promise<RestoreStep>;
  /** Set if `remove` gives a row to the trash, which then moves with the deleted secret. */
  readonly inTrash?: TrashedBelonging;
}

interface ApprovedBelonging {
  /** Returns its settings as words that follow "with", or undefined if the secret has none. */
  describe(storage: RowReader, name: string): string | undefined;
  /** Returns the requests that would make it at the destination. `name` may end in `*`. */
  touches(mount: Mounted["mount"], name: string): readonly Touch[];
}

interface TrashedBelonging {
  path(name: string): string;
  /** True if the deletion removes the row, and false if the entry only keeps a copy. */
  readonly isRemoved: boolean;
  /** Returns the reason why this client may not give the row its new name. */
  obstacle?(move: Move, deleted: DeletedRows, names: Renaming): string | undefined;
}

export type RestoreStep = () => readonly string[] | Promise<readonly string[]>;

export interface Renaming {
  readonly name: string;
  readonly key: string;
}

export interface SurveyScope extends Pick<PrepareContext, "storage" | "mount" | "nowMs"> {
  readonly names: readonly string[];
  /** Undefined for a single secret. */
  readonly folder: string | undefined;
  /** The new path with its mount, without a slash at its end. */
  readonly destination: string;
}

export interface Move {
  /** It has the mount of the source. */
  readonly context: RequestContext & { readonly others: OtherPaths };
  readonly target: Mounted;
  /** The secrets that move, and their names in the target. */
  readonly names: ReadonlyMap<string, string>;
  /** Undefined for a single secret. */
  readonly folders: { readonly source: string; readonly target: string } | undefined;
  /** True if secrets of the folder stay, because their new names are taken. */
  readonly isPartial: boolean;
}

export interface MoveStep {
  readonly findings: readonly MoveFinding[];
  /** Runs once the secrets have moved. Throws `LogicalError`, which undoes the whole move. */
  apply?(): Promise<void>;
}

/** Returns the client as the owner of new standing access. No approval counts, since such work stops at a gate. */
export function asOwner(others: OtherPaths): Mandate {
  return {
    stopped: undefined,
    owner: () => undefined,
    permission: (path, capability) => others.permission(path, capability, "unapproved"),
    lists: (folder, entry) =>
      others.permission(folder, "list", "unapproved") === "always" && others.shows(folder, entry),
  };
}

/** Returns the text with which a check of capabilities refuses, if it does. */
export function denialOf(check: () => void): string | undefined {
  try {
    check();
    return undefined;
  } catch (error) {
    if (!(error instanceof LogicalError) || error.code !== "permission_denied") throw error;
    return error.message.replace(/^permission denied: /, "");
  }
}
