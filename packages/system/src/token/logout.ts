/** `auth/token/logout` and `logout-after`: end a login but not what it has issued, and list what a revocation would end. */
import { inNamespace, isBehindSeal } from "@strongroom/core/common";
import { type CoreServices, defineSystemPath, type SystemContext, type SystemPath } from "@strongroom/core/endpoint";
import { leaseIdOf, leaseOwner, tokenRange } from "@strongroom/core/lease";
import { deniedByPolicy } from "@strongroom/core/request";
import { childHashOf, childrenRange, cubbyholeOf, type TokenEntry } from "@strongroom/core/token";
import { formatTimestamp, invalid } from "@strongroom/logical";
import { equalBytes } from "@strongroom/runtime";

type Services = Pick<CoreServices, "leases" | "mounts" | "namespaceKeys" | "namespaces" | "policies" | "tokens">;

interface Dependent {
  readonly kind: "lease" | "token" | "batch" | "cubbyhole";
  readonly name: string;
  /** 0 if it has no end of its own. */
  readonly expireTimeMs: number;
}

const REVOKE_SELF = "auth/token/revoke-self";
const LISTED_MAX = 100;

export function tokenLogoutPath(services: Services): SystemPath {
  return defineSystemPath({
    pattern: "logout",
    effect: "session",
    // A stored default policy has no rule for this path.
    access: "authenticated",
    follows: "token",
    operations: {
      read: {
        summary: "List what a revocation of this request's token would end.",
        async handler(context) {
          requireRevocable(services, context, "read");
          const items = [];
          let [count, lastMs] = [0, 0];
          for await (const { kind, name, expireTimeMs } of dependentsOf(services, context)) {
            lastMs = Math.max(lastMs, expireTimeMs);
            if (count++ < LISTED_MAX)
              items.push({ kind, name, expire_time: expireTimeMs === 0 ? null : formatTimestamp(expireTimeMs) });
            await context.pacer.step();
          }
          const ttl = Math.max(0, Math.ceil((lastMs - context.nowMs) / 1000));
          return { kind: "data", data: { items, count, longest_ttl: ttl } };
        },
      },
      update: {
        summary: "End the use of this request's token, and keep what it has issued.",
        handler(context) {
          const { transaction: tx, bearer } = context;
          const { store } = services.tokens;
          requireRevocable(services, context, "write");
          // The bearer's entry has the uses that remain after this request, which the pipeline stores itself.
          const entry = store.lookup(tx, bearer.hash, "write");
          if (entry !== undefined) store.put(tx, bearer.hash, { ...entry, isLoggedOut: true });
          return { kind: "empty" };
        },
      },
    },
    synopsis: "End a login, and keep its leases and child tokens.",
    description: `Every node then refuses the token. Its leases and children last until it expires, is revoked by its accessor, or its client is offboarded. It needs no rule of its own, but update on ${REVOKE_SELF}.`,
  });
}

export function tokenLogoutAfterPath(services: Services): SystemPath {
  return defineSystemPath({
    pattern: "logout-after",
    effect: "session",
    access: "authenticated",
    follows: "token",
    fields: { ttl: { type: "duration", description: "The time from now until the logout.", default: 900 } },
    operations: {
      update: {
        summary: "Set the time at which the server logs this request's token out.",
        handler(context, fields) {
          const { transaction: tx, bearer, nowMs } = context;
          const { store } = services.tokens;
          requireRevocable(services, context, "write");
          if (fields.get("ttl") <= 0) throw invalid("ttl must be positive: auth/token/logout logs out at once");
          const entry = store.lookup(tx, bearer.hash, "write");
          const logoutMs = Math.floor(nowMs) + fields.get("ttl") * 1000;
          if (entry !== undefined) store.put(tx, bearer.hash, { ...entry, logoutMs });
          return { kind: "empty" };
        },
      },
    },
    synopsis: "End a login whose client has gone.",
    description:
      "Each request replaces the time, and nothing else does. The console repeats it while its user is active. It needs the same right as auth/token/logout, and then has the same effect.",
  });
}

/** A child stands for its own children and leases too. */
async function* dependentsOf(services: Services, context: SystemContext): AsyncGenerator<Dependent> {
  const { transaction: tx, bearer, namespace, nowMs, pacer } = context;
  const { leases, mounts, tokens } = services;
  const tree = services.namespaces.tree(tx, "read");
  for await (const row of tx.rows(tokenRange(bearer.hash))) {
    await pacer.step();
    const ref = leases.rows.refOf(row);
    const [lease, home] = [leases.rows.get(tx, ref), tree.ownerOf(leaseOwner(ref.path))];
    if (lease?.kind !== "secret" || lease.state !== "live" || home === undefined) continue;
    const name = home.path.slice(namespace.path.length) + leaseIdOf(mounts.all(tx, "read").of(home.id), ref);
    yield { kind: "lease", name, expireTimeMs: lease.expireTimeMs };
  }
  const ofToken = ({ type, displayName: name, expireTimeMs }: TokenEntry): Dependent => ({
    kind: type === "batch" ? "batch" : "token",
    name,
    expireTimeMs,
  });
  for await (const { key } of tx.rows(childrenRange(bearer.hash))) {
    await pacer.step();
    const child = tokens.store.live(tx, childHashOf(key), "read", nowMs);
    if (child !== undefined) yield ofToken(child);
  }
  for (const home of [namespace, ...tree.descendants(namespace)].filter(
    (each) => !each.closing && !isBehindSeal(each),
  )) {
    await pacer.step();
    for await (const batch of inNamespace(tx, home, () => tokens.batchLogins.live(tx, nowMs))) {
      if (batch.parentHash !== undefined && equalBytes(batch.parentHash, bearer.hash)) yield ofToken(batch);
    }
  }
  for (const name of await cubbyholeOf(tx, services.namespaceKeys, bearer).list(""))
    yield { kind: "cubbyhole", name, expireTimeMs: 0 };
}

function requireRevocable({ policies }: Services, { transaction, token }: SystemContext, mode: "read" | "write"): void {
  const { outcome } = policies.aclOf(transaction, token, mode).check({ path: REVOKE_SELF, operation: "update" });
  if (outcome !== "allowed") throw deniedByPolicy();
  if (token.type === "batch") throw invalid("a batch token cannot be logged out: it ends with its TTL");
}
