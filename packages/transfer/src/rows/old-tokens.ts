/** Reads the service tokens of a snapshot, each with its lease. */
import { ROOT_POLICY } from "@strongroom/policy";
import type { Body } from "../import/kind.ts";
import { RowError, tryRow } from "../snapshot/errors.ts";
import type { Row } from "../snapshot/folder.ts";
import type { SnapshotMount, SnapshotNamespace } from "../snapshot/snapshot.ts";
import type { StoredJson } from "../snapshot/stored-json.ts";
import { digestOf } from "./ledger.ts";
import type { RowContext } from "./row-importer.ts";

const WRAPPING_POLICY = "response-wrapping";
/** The names under which Vault's auth methods record the role or the user of a login. */
const ROLE_KEYS = ["role", "role_name", "username", "cert_name"];

/** What decides whether a token moves. The rest is read again when it is sent, so that many tokens fit in memory. */
export interface OldToken {
  /** Its namespace's path and its accessor. */
  readonly name: string;
  /** The mount `auth/token/` of its namespace. */
  readonly store: SnapshotMount;
  /** The name of its row, a hash of its ID. */
  readonly hash: string;
  /** The ID of its parent, or "". */
  readonly parentId: string;
  /** The path of the request that created it. For a wrapping token, whose path may be any, it is that of the store. */
  readonly path: string;
  readonly policies: readonly string[];
  readonly entityId: string;
  /** The names that its role or its user may have, in lower case. */
  readonly roles: readonly string[];
  readonly kind: "plain" | "root" | "wrapping";
  /** Infinity if it never ends, and 0 if it was revoked or used up. */
  readonly endMs: number;
  /** The folder of its cubbyhole. It is "" for a chosen ID, whose folder follows from `hash`. */
  readonly cubbyhole: string;
  /** It has a restriction that Strongroom cannot keep. */
  readonly isSpecial: boolean;
  readonly digest: string;
}

/** The members of an item of `sys/move/tokens` that depend on no other object. */
interface TokenBody extends Body {
  readonly issue_time: number;
  readonly expire_time: number;
  readonly explicit_max_ttl: number;
}

/** Returns the tokens of all namespaces by their IDs. A row that it cannot read is a gap. */
export function readTokens({ snapshot, tally }: RowContext): ReadonlyMap<string, OldToken> {
  const tokens = new Map<string, OldToken>();
  for (const store of snapshot.mounts.filter(({ type }) => type === "auth/token")) {
    for (const row of store.rows.folder("id/").all()) {
      const gap = (problem: string): undefined => tally(store).gap("tokens", store.path, problem);
      const parsed = tryRow(() => parse(store, row), gap);
      if (parsed !== undefined) tokens.set(parsed.id, parsed.token);
    }
  }
  return tokens;
}

export function bodyOf({ store, hash }: OldToken): TokenBody {
  return parse(store, store.rows.folder("id/").get(hash) as Row).body;
}

/** Returns the members that the token of a plugin's login needs for a renewal. Its numbers stay exact. */
export function pluginMembersOf({ store, hash, path }: OldToken): Body {
  const auth = leaseOf(store.namespace, path, hash)?.json().object("auth");
  if (auth === undefined) return {};
  const lifetimes = { ttl: auth.seconds("lease"), max_ttl: auth.seconds("max_ttl"), period: auth.seconds("period") };
  return {
    internal_data: auth.object("internal_data").body,
    plugin_grant: { alias_name: auth.object("alias").text("name"), ...lifetimes },
  };
}

/** Returns the times of a lease, as the endpoints take them. */
export function leaseTimes(
  lease: StoredJson | undefined,
): Record<"expire_time" | "issue_time" | "last_renewal_time", number> {
  return {
    issue_time: lease?.timeMs("issue_time") ?? 0,
    last_renewal_time: lease?.timeMs("last_renewal_time") ?? 0,
    expire_time: lease?.timeMs("expire_time") ?? 0,
  };
}

function parse(
  store: SnapshotMount,
  row: Row,
): { readonly id: string; readonly token: OldToken; readonly body: TokenBody } {
  const entry = row.roundedJson();
  const [id, accessor, path, policies] = [
    entry.text("id"),
    entry.text("accessor"),
    entry.text("path"),
    entry.texts("policies"),
  ];
  if (id === "" || accessor === "") throw new RowError("it has no id or no accessor");
  const lease = leaseOf(store.namespace, path, row.path)?.roundedJson();
  const auth = lease?.object("auth");
  const [times, meta, internal] = [leaseTimes(lease), entry.textMap("meta"), auth?.object("internal_data").body ?? {}];
  // Vault before 0.7 has written some members under their names in Go.
  const uses = entry.integer("num_uses") || entry.integer("NumUses");
  const body = {
    id,
    accessor,
    path,
    policies,
    display_name: entry.text("display_name") || entry.text("DisplayName"),
    meta,
    role: entry.text("role"),
    num_uses: uses,
    bound_cidrs: entry.texts("bound_cidrs"),
    ttl: entry.seconds("ttl"),
    explicit_max_ttl: entry.seconds("explicit_max_ttl") || entry.seconds("ExplicitMaxTTL"),
    period: entry.seconds("period"),
    ...times,
    issue_time: times.issue_time || 1000 * (entry.integer("creation_time") || entry.integer("CreationTime")),
    renewable: auth?.flag("renewable") === true,
    internal_data: internal,
  };
  const kind = policies.includes(ROOT_POLICY) ? "root" : policies[0] === WRAPPING_POLICY ? "wrapping" : "plain";
  // Only a root token can do without a lease.
  const isDead = uses < 0 || (times.expire_time === 0 && (kind !== "root" || body.ttl !== 0));
  const roles = [body.role, ...ROLE_KEYS.flatMap((key) => [meta[key], internal[key]])];
  const token: OldToken = {
    name: store.namespace.path + accessor,
    store,
    hash: row.path,
    parentId: entry.text("parent"),
    path: kind === "wrapping" ? "auth/token/" : path,
    policies,
    entityId: entry.text("entity_id"),
    roles: [...new Set(roles.flatMap((role) => (typeof role === "string" && role !== "" ? role.toLowerCase() : [])))],
    kind,
    endMs: isDead ? 0 : times.expire_time || Number.POSITIVE_INFINITY,
    cubbyhole: entry.text("cubbyhole_id"),
    isSpecial:
      entry.text("inline_policy") !== "" ||
      entry.flag("no_identity_policies") ||
      Object.keys(entry.object("internal_meta").body).length > 0,
    digest: digestOf(body),
  };
  return { id, token, body };
}

function leaseOf({ rows, id }: SnapshotNamespace, path: string, hash: string): Row | undefined {
  const name = ["sys/expire/id", ...path.split("/").filter((segment) => segment !== ""), hash].join("/");
  return rows.get(id === "root" ? name : `${name}.${id}`) ?? rows.get(name);
}
