/**
 * The access that a client has set up for others, as the audit trail shows it. It stays, because they depend on it. The client
 * may be able to use a login that it has written, as with a password that it has chosen.
 */
import type { FoundRequest } from "@strongroom/audit";
import { inNamespace, inNamespaceAsync, isOpen } from "@strongroom/core/common";
import { type Target, targetOf } from "@strongroom/core/endpoint";
import { refsOf } from "@strongroom/core/lease";
import type { MountTable } from "@strongroom/core/mounts";
import { atObject, setsUpAccess, storedObject } from "@strongroom/core/pipeline";
import { effectOf, formatTimestamp, type Operation } from "@strongroom/logical";
import type { Client } from "../access/client.ts";
import type { ClientRead } from "../access/client-reads.ts";
import { authMountsOf } from "../access/login-names.ts";
import type { Review } from "../access/review.ts";
import { INVITATION_PATH, passwordLoginOf } from "../identity/invitation-row.ts";
import { SHARES_PATH } from "./given-shares.ts";
import { acceptedUsers } from "./invitations.ts";
import type { Offboarding } from "./offboarding.ts";

interface Recorded {
  readonly client: Client;
  readonly reads: readonly ClientRead[];
  readonly writes: readonly FoundRequest[];
}

/** Lists the lasting writes of the client, and its own logins that no longer lead to its entity. */
export async function reportSetUp(
  run: Offboarding,
  review: Review,
  { client, reads, writes }: Recorded,
): Promise<void> {
  const own = ownUsers(run, review, client);
  const logins = [...reads, ...writes].flatMap(loginsOf);
  for (const write of new Map([...logins, ...writes].map((each) => [each.path, each])).values()) {
    await review.pacer.step();
    const time = formatTimestamp(Date.parse(write.time));
    for await (const { name, admits, verb = "written" } of objectsOf(run, review, client, write)) {
      if (own.includes(name)) continue;
      const remedy = admits ? "make sure that the client cannot log in with it" : "check whom it admits";
      run.report.review({ kind: admits ? "login" : "access", name, detail: `${verb} at ${time}: ${remedy}` }, "stays");
    }
  }
}

/** A login from before the period shows only in the role of later requests, such as `auth/ldap/users/mia`. */
function loginsOf({ role = "", time }: { readonly role?: string; readonly time: string }) {
  const [, mount, name] = /^(.*auth\/.+)\/[^/]+\/([^/]+)$/.exec(role) ?? [];
  return mount ? [`${mount}/login`, `${mount}/login/${name}`].map((path) => ({ path, operation: "update", time })) : [];
}

/** Returns the paths of a person's own users. Whatever their passwords are, they lead to the entity that is disabled. */
function ownUsers({ report }: Offboarding, review: Review, client: Client): readonly string[] {
  if (client.kind !== "entity") return [];
  const mounts = authMountsOf(review, client.namespace);
  return client.entity.aliases.flatMap(({ mountAccessor, name }) => {
    const mount = mounts.get(mountAccessor);
    // A login has its user's name in lower case, so another spelling may not be the alias that it finds.
    const isUser = mount?.backend.users === "stored" && name === name.toLowerCase();
    return isUser ? report.pathOf(client.namespace, `${mount.entry.path}users/${name}`) : [];
  });
}

/** Yields what a write has set up, unless it is gone. Its mount may have moved. The holdings report closed namespaces. */
async function* objectsOf(
  run: Offboarding,
  { tx, nowMs }: Review,
  client: Client,
  write: Pick<FoundRequest, "operation" | "path">,
): AsyncGenerator<{ readonly name: string; readonly admits: boolean; readonly verb?: string }> {
  const { services, systems } = run;
  const { bearer, request } = run.context;
  const { namespace, path } = services.namespaces.tree(tx, "read").resolve(run.within, write.path);
  if (!isOpen(namespace) || path.startsWith(SHARES_PATH)) return;
  const operation = write.operation as Operation;
  const table = services.mounts.all(tx, "read").of(namespace.id);
  for (const each of pathsToday(table, path)) {
    const target = targetOf(systems, table, each);
    const logins = target && inNamespace(tx, namespace, () => [...detachedLogin({ services, tx }, client, target)]);
    for (const login of logins ?? []) yield { name: run.report.pathOf(namespace, login), admits: true, verb: "used" };
    const reach = target && reachOf(target, operation);
    if (target === undefined || reach === undefined) continue;
    yield* await inNamespaceAsync(tx, namespace, async () => {
      const asked = { services, tx, nowMs, target, bearer, request: { ...request, path: each } };
      const users = acceptedUsers({ services, tx }, namespace, each);
      if (users.length > 0) return users.map((user) => ({ name: run.report.pathOf(namespace, user), admits: true }));
      // An invitation ends with its maker.
      if (each.startsWith(INVITATION_PATH)) return [];
      // The trail does not show a name that was in the body.
      const object = target.match?.captures.size ? atObject(asked, operation, undefined) : asked;
      if (object.target.match?.captures.size && (await storedObject(object)) === "absent") return [];
      return [{ name: run.report.pathOf(namespace, object.target.path), ...reach }];
    });
  }
}

/** Returns a recorded path, and those that it has after moves of mounts. */
export function pathsToday(table: MountTable, path: string): ReadonlySet<string> {
  const moved = refsOf(table, path).flatMap(
    (ref) => table.byUuid.get(ref.mountUuid)?.entry.path.concat(ref.path) ?? [],
  );
  return new Set([path, ...moved]);
}

/** Yields the paths of a login that a person has used, unless it is known to lead to their entity. Its alias may be gone. */
function* detachedLogin({ services, tx }: Pick<Review, "services" | "tx">, client: Client, target: Target) {
  if (client.kind !== "entity" || target.kind !== "engine" || target.match?.route.access !== "login") return;
  const { accessor: mountAccessor, path } = target.engine.entry;
  const name = target.match.captures.get("username")?.toLowerCase() ?? "";
  const other = name && services.identities.entities.byAliasName(tx, { mountAccessor, name, aliasCase: "ignored" });
  // A login without the alias has made another entity, whose tokens outlive the user.
  if (other && !other.disabled && other.id !== client.entity.id) yield `identity/entity/id/${other.id}`;
  const login = passwordLoginOf(services, tx, target.engine);
  if (login?.hooks.stateOf(login.storage, name) === "taken") yield `${path}users/${name}`;
  const hasAlias = client.entity.aliases.some((alias) => alias.mountAccessor === mountAccessor);
  if (!login && path.startsWith("auth/") && !hasAlias) yield target.path;
}

/** Undefined for a write that leaves no access, and for a credential that is found by its origin. */
function reachOf(target: Target, operation: Operation): { readonly admits: boolean } | undefined {
  if (target.match === undefined || !setsUpAccess(target, operation)) return undefined;
  const { class: kind, as, withoutOrigin } = effectOf(target.match.route, operation);
  if (as === "delete" || (kind === "credential" && withoutOrigin === undefined)) return undefined;
  return { admits: target.kind === "engine" ? target.path.startsWith("auth/") : kind === "credential" };
}
