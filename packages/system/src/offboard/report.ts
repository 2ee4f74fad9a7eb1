/** The response of an offboarding or its plan. Paths begin at the request's namespace. */
import type { Namespace } from "@strongroom/core/common";
import type { Standing } from "@strongroom/core/standing";
import { WRAPPING_POLICY } from "@strongroom/core/token";
import { formatTimestamp, type JsonValue, type LogicalResponse, withWarnings } from "@strongroom/logical";
import { verdictOf } from "@strongroom/runtime";
import type { HeldLease } from "./held-leases.ts";
import type { HeldToken } from "./holdings.ts";
import type { KnownSecret } from "./known-secrets.ts";
import type { Readable } from "./readable-secrets.ts";
import type { Target } from "./target.ts";

const ITEMS_MAX = 10_000;
/** The audit record of the response has an HMAC of each key, and is made without a pause. */
const KEYS_MAX = 1000;
const UNCHECKED =
  "what the client has learned or was handed without a read, such as a key share or a root token, and what other systems still accept";

type Item = { readonly [member: string]: JsonValue };
type List = "logins" | "tokens" | "leases" | "standing" | "grants" | "secrets" | "replace" | "review";

interface Circumstances {
  readonly isPlan: boolean;
  readonly since: string;
  readonly isSelf?: boolean;
  readonly needsApproval?: boolean;
}

/** An item that is added again replaces the earlier one, so each has its last state. */
export class Report {
  /** What still works. */
  readonly problems: Set<string> = new Set();
  /** The rows that the verdict would need, and that could not be examined. */
  readonly doubts: Set<string> = new Set();
  /** What the lists "Replace" and "Review" could not search. */
  readonly gaps: Set<string> = new Set();
  /** Those of the gaps that are audit records which should be there. A report with any is never clean. */
  readonly lacking: Set<string> = new Set();
  readonly warnings: Set<string> = new Set();
  /** The secret IDs on which the operator must decide: the client's own with their logins, and those without an owner. */
  readonly undecided: Set<"own" | "unowned"> = new Set();
  /** The secrets besides the listed ones that the client could read. */
  readable: Readable = { count: 0, isComplete: true };
  readonly #within: Namespace;
  readonly #lists: Readonly<Record<List, Map<string, Item>>> = {
    logins: new Map(),
    tokens: new Map(),
    leases: new Map(),
    standing: new Map(),
    grants: new Map(),
    secrets: new Map(),
    replace: new Map(),
    review: new Map(),
  };

  constructor(within: Namespace) {
    this.#within = within;
  }

  pathOf(namespace: Namespace, path: string): string {
    return namespace.path.slice(this.#within.path.length) + path;
  }

  login({ client, label, entity }: Target, state: "enabled" | "disabled" | "deleted"): void {
    const name = this.pathOf(client.namespace, label);
    this.#lists.logins.set(name, { kind: entity === undefined ? "role" : "entity", name, state });
  }

  token({ entry, namespace }: HeldToken, state: "live" | "revoked" | "adopted"): void {
    const { accessor, type, displayName, expireTimeMs, orphan, path } = entry;
    const isWrapping = entry.policies[0] === WRAPPING_POLICY;
    const isLogin = !isWrapping && (!path.startsWith("auth/token/") || path === "auth/token/root");
    this.#lists.tokens.set(accessor || `${namespace.id}/${entry.record?.id}`, {
      accessor,
      display_name: isWrapping ? "wrapping token" : displayName,
      expire_time: expireTimeMs === 0 ? null : formatTimestamp(expireTimeMs),
      origin: isLogin ? "login" : orphan ? "orphan" : "child",
      path: this.pathOf(namespace, path),
      state,
      type,
    });
  }

  lease({ id, entry }: HeldLease, state: string = entry.state): void {
    this.#lists.leases.set(id, { error: state === "revoked" ? "" : entry.error, id, state });
  }

  standing({ kind, namespace, path, destination, state, owner }: Standing): void {
    const full = this.pathOf(namespace, path);
    this.#lists.standing.set(full, { destination, has_owner: owner !== undefined, kind, path: full, state });
  }

  /** Adds access of any other kind. It replaces the mere write of the same path. */
  grant(item: Readonly<Record<"kind" | "name" | "state" | "detail", string>>): void {
    this.#lists.grants.delete(item.name);
    this.#lists.grants.set(item.name, item);
  }

  /** Adds an entry to the list "Review". With a `state` it is access that may remain, and is among the grants too. */
  review(item: Readonly<Record<"kind" | "name" | "detail", string>>, state?: "stays" | "unowned"): void {
    this.#lists.review.set(`${item.kind} ${item.name}`, item);
    if (state !== undefined) this.grant({ ...item, state });
  }

  secret(secret: KnownSecret, state: "current" | "due" | "rotated", detail = ""): void {
    const { path, name, isCertain, rotatePath, obstacle, via } = secret;
    const keys = secret.keys.slice(0, KEYS_MAX);
    if (keys.length < secret.keys.length)
      this.warnings.add(`Only ${KEYS_MAX} of the known keys of ${path} are listed.`);
    const canRotate = rotatePath !== undefined && obstacle === "";
    this.#lists.secrets.set(path, { can_rotate: canRotate, certain: isCertain, detail, keys, name, path, state, via });
    if (state === "rotated") this.#lists.replace.delete(path);
    else this.#lists.replace.set(path, { name, path });
  }

  /** True if the client cannot log in, and nothing with its origin works. */
  get hasEnded(): boolean {
    return this.problems.size + this.doubts.size === 0;
  }

  response({ client, label }: Target, { isPlan, isSelf, needsApproval, since }: Circumstances): LogicalResponse {
    const lists = Object.entries(this.#lists);
    const verdict = verdictOf({ against: [...this.problems], doubts: [...this.doubts, ...this.lacking] });
    const { replace, review } = this.#lists;
    const data = {
      client: {
        id: this.pathOf(client.namespace, client.name),
        kind: client.kind === "unknown" ? "former" : client.kind,
        name: this.pathOf(client.namespace, label),
      },
      ...(!isPlan && { clean: verdict.answer === "yes" }),
      ...Object.fromEntries(lists.map(([name, items]) => [name, [...items.values()].slice(0, ITEMS_MAX)])),
      ...(needsApproval && { needs_approval: true }),
      ...(isSelf && { needs_self: true }),
      not_searched: [...this.gaps],
      open_items: replace.size + review.size + this.gaps.size,
      readable: { complete: this.readable.isComplete, count: this.readable.count },
      problems: [...this.problems, ...this.doubts],
      unchecked: since === "" ? UNCHECKED : `all before ${since}, ${UNCHECKED}`,
      ...(this.undecided.size > 0 && { undecided_secret_ids: [...this.undecided] }),
      verdict,
    };
    const cut = lists.filter(([, { size }]) => size > ITEMS_MAX);
    const warnings = cut.map(([name, { size }]) => `Only ${ITEMS_MAX} of ${size} ${name} are listed.`);
    return withWarnings({ kind: "data", data }, [...warnings, ...this.warnings]);
  }
}
