/** Decides for each token of a snapshot whether it moves, parents first. */
import type { Item } from "../import/kind.ts";
import type { SnapshotMount, SnapshotNamespace } from "../snapshot/snapshot.ts";
import { mountItems } from "./arrivals.ts";
import type { Outcome } from "./ledger.ts";
import { type OldToken, readTokens } from "./old-tokens.ts";
import type { RowContext } from "./row-importer.ts";
import type { TokenCheck } from "./token-check.ts";

export const UNSELECTED = "-only does not select their mount";

export interface TokenDecision {
  readonly token: OldToken;
  /** The mount in whose line of the table it is counted. */
  readonly mount: SnapshotMount;
  /** The number of its ancestors. */
  readonly depth: number;
  /** `dead`: the source refuses it. `stays`: it is valid there, and is not asked for. `withheld`: it is a gap. */
  readonly verdict: "dead" | "moves" | "stays" | "withheld";
  readonly reason: string;
  readonly parent: TokenDecision | undefined;
  /** The first end among the token and its ancestors. */
  readonly endMs: number;
  readonly entity: Item | undefined;
  /** It is set once a token that moves has been sent. */
  outcome?: Outcome;
}

/** Finds the mounts of paths, and says why one does not take part. */
export class MountFinder {
  readonly #context: RowContext;
  readonly #mounts: ReadonlyMap<string, SnapshotMount>;
  readonly #items: ReadonlyMap<string, Item>;

  constructor(context: RowContext) {
    this.#context = context;
    this.#mounts = new Map(context.snapshot.mounts.map((mount) => [mount.path, mount]));
    this.#items = mountItems(context.run.from);
  }

  /** Returns undefined if the source has disabled the mount. */
  of(namespace: SnapshotNamespace, path: string): SnapshotMount | undefined {
    for (let slash = path.indexOf("/"); slash >= 0; slash = path.indexOf("/", slash + 1)) {
      const mount = this.#mounts.get(namespace.path + path.slice(0, slash + 1));
      if (mount !== undefined) return mount;
    }
    return undefined;
  }

  stateOf(mount: SnapshotMount): "arrived" | "failed" | "unselected" {
    if (this.#context.hasArrived(mount)) return "arrived";
    return this.#items.get(mount.path)?.selected === true ? "failed" : "unselected";
  }
}

/** What the importers of secret IDs, tokens and leases share. */
export interface CredentialContext extends RowContext {
  readonly tokenCheck: TokenCheck;
  readonly mounts: MountFinder;
  readonly nowMs: number;
}

/** Returns the decisions by the IDs of the tokens. Vault treats a token whose parent has no row as an orphan. */
export async function decideTokens(context: CredentialContext): Promise<ReadonlyMap<string, TokenDecision>> {
  const tokens = readTokens(context);
  const decisions = new Map<string, TokenDecision>();
  for (const first of tokens.keys()) {
    const line = new Map<string, OldToken>();
    for (let id = first; !decisions.has(id) && !line.has(id); ) {
      const token = tokens.get(id);
      if (token === undefined) break;
      line.set(id, token);
      id = token.parentId;
    }
    for (const [id, token] of [...line].reverse())
      decisions.set(id, await decideToken(token, decisions.get(token.parentId), context));
  }
  return decisions;
}

async function decideToken(
  token: OldToken,
  above: TokenDecision | undefined,
  { run, rootTokens, tokenCheck, mounts, nowMs }: CredentialContext,
): Promise<TokenDecision> {
  const issuer = mounts.of(token.store.namespace, token.path);
  const mount = issuer ?? token.store;
  const endMs = Math.min(token.endMs, above?.endMs ?? Number.POSITIVE_INFINITY);
  const entity = token.entityId === "" || endMs <= nowMs ? undefined : tokenCheck.entityOf(token);
  const decision = (verdict: TokenDecision["verdict"], reason = ""): TokenDecision => ({
    token,
    mount,
    depth: above === undefined ? 0 : above.depth + 1,
    verdict,
    reason,
    parent: above,
    endMs,
    entity,
  });
  if (endMs <= nowMs) return decision("dead", "they have expired or were revoked at the source");
  if (issuer === undefined) return decision("dead", "the source has disabled their auth method");
  if (above?.verdict === "dead" || above?.verdict === "withheld") return decision(above.verdict, above.reason);
  const state = mounts.stateOf(mount);
  if (state === "unselected") return decision("stays", UNSELECTED);
  if (token.entityId !== "" && entity === undefined) {
    const isUnread = [...run.from.unread.keys()].some((path) => path.startsWith(`${mount.namespace.path}identity/`));
    return isUnread
      ? decision("withheld", "their entity could not be read")
      : decision("dead", "the source has deleted their entity");
  }
  if (token.kind === "root" && !rootTokens)
    return decision("stays", "they are root tokens, which move only with -root-tokens");
  if (state === "failed") return decision("withheld", "their auth method did not arrive");
  const objection = await tokenCheck.objection(token, mount, entity);
  return objection === undefined ? decision("moves") : decision("withheld", objection);
}
