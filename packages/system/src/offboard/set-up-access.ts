/**
 * The access that a client has set up for others. It stays, because they depend on it. The client may be able to use a login
 * that it has written, as with a password that it has chosen, so such a login is a doubt until the operator accepts it.
 */
import type { FoundRequest } from "@strongroom/audit";
import { inNamespace, inNamespaceAsync, isOpen, ROOT_NAMESPACE } from "@strongroom/core/common";
import { type SystemBackend, type Target, targetOf } from "@strongroom/core/endpoint";
import { refsOf } from "@strongroom/core/lease";
import type { MountTable } from "@strongroom/core/mounts";
import { atObject, setsUpAccess, storedObject } from "@strongroom/core/pipeline";
import { joinOrigins } from "@strongroom/core/token";
import { effectOf, formatTimestamp, type Operation } from "@strongroom/logical";
import { type Client, isCreatorOf } from "../clients/client.ts";
import { authMountsOf } from "../clients/login-names.ts";
import { passwordLoginOf } from "../people/invitation-row.ts";
import type { Review } from "../policies/review.ts";
import { reportShares, SHARES_PATH } from "./given-shares.ts";
import type { History } from "./history.ts";
import { acceptedUsers } from "./invitations.ts";
import type { Offboarding } from "./offboarding.ts";
import { Trail } from "./trail.ts";

export interface SetUpWish {
  readonly systems: readonly SystemBackend[];
  /** The paths of logins that the client cannot use and of untraced reads, or folders of them with a slash at the end. */
  readonly accepted: readonly string[];
}

const NAMED_MAX = 10;
const NO_ALIAS = "no alias or record shows how the client logs in: end its accounts, and repeat with -accept=no-alias";

/** Lists the lasting writes of the client. Returns false if it may get in through one of them. */
export async function reportSetUp(run: Offboarding, history: History, wish: SetUpWish): Promise<boolean> {
  const { client, since } = history;
  const written = await history.writes();
  // A login from before the period counts too. The gaps of that search do not, because `since` has accepted them.
  const anyRequest = { client: client.name, names: client.names, operations: [] };
  const earlier = since === "" ? [] : await new Trail(run.services, run.within, "").lastWrites(anyRequest, "");
  const logins = [...earlier, ...history.reads, ...written].flatMap(loginsOf);
  const isUntraced = since !== "" && logins.length === 0 && client.kind === "entity" && !client.entity.aliases[0];
  if (isUntraced && !accepts(wish, "no-alias")) run.report.doubts.add(NO_ALIAS);
  const writes = new Map([...logins, ...written].map((write) => [write.path, write])).values();
  const open = new Set<string>();
  await run.review(async (review) => {
    await reportShares(run, review, client);
    const own = ownUsers(run, review, client);
    for (const write of writes) {
      await review.pacer.step();
      for await (const { name, admits } of objectsOf(run, review, { ...wish, client }, write)) {
        if (own.includes(name)) continue;
        const isAccepted = accepts(wish, name);
        if (admits && !isAccepted) open.add(name);
        const detail = `written at ${formatTimestamp(Date.parse(write.time))}`;
        run.report.grant({ kind: admits ? "login" : "access", name, state: isAccepted ? "accepted" : "stays", detail });
      }
    }
  });
  if (open.size === 0) return !run.report.doubts.has(NO_ALIAS);
  run.report.doubts.add(
    `the client may still get in through ${someOf([...open])}: delete each, or replace its credentials and repeat with -accept=PATH`,
  );
  return false;
}

/** A login from before the period shows only in the role of later requests, such as `auth/ldap/users/mia`. */
function loginsOf({ role = "", time }: { readonly role?: string; readonly time: string }) {
  const [, mount, name] = /^(.*auth\/.+)\/[^/]+\/([^/]+)$/.exec(role) ?? [];
  return mount ? [`${mount}/login`, `${mount}/login/${name}`].map((path) => ({ path, operation: "update", time })) : [];
}

export function accepts({ accepted }: SetUpWish, name: string): boolean {
  return accepted.some((each) => (each.endsWith("/") ? name.startsWith(each) : name === each));
}

export function someOf(names: readonly string[]): string {
  const rest = names.length - NAMED_MAX;
  return names.slice(0, NAMED_MAX).join(", ") + (rest > 0 ? ` and ${rest} more` : "");
}

/** Lists the client's join tokens that have not expired. Returns true if one of them has not ended. */
export function reportJoinTokens(run: Offboarding, client: Client): Promise<boolean> {
  return run.review(async ({ services, tx, nowMs }) => {
    let isLive = false;
    if (run.within.id !== ROOT_NAMESPACE.id) return isLive;
    for await (const { origin, expiresAtMs, hasEnded } of joinOrigins(services, tx, nowMs)) {
      if (!isCreatorOf(services, client, origin.creator, ROOT_NAMESPACE.id)) continue;
      const [name, detail] = [`until ${formatTimestamp(expiresAtMs)}`, "a node that it has admitted stays a member"];
      run.report.grant({ kind: "join token", name, state: hasEnded ? "ended" : "live", detail });
      isLive ||= !hasEnded;
    }
    return isLive;
  });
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
  { systems, client }: SetUpWish & { readonly client: Client },
  write: Pick<FoundRequest, "operation" | "path">,
) {
  const { services } = run;
  const { bearer, request } = run.context;
  const { namespace, path } = services.namespaces.tree(tx, "read").resolve(run.within, write.path);
  if (!isOpen(namespace) || path.startsWith(SHARES_PATH)) return;
  const operation = write.operation as Operation;
  const table = services.mounts.all(tx, "read").of(namespace.id);
  for (const each of pathsToday(table, path)) {
    const target = targetOf(systems, table, each);
    const logins = target && inNamespace(tx, namespace, () => [...detachedLogin({ services, tx }, client, target)]);
    for (const login of logins ?? []) yield { name: run.report.pathOf(namespace, login), admits: true };
    const reach = target && reachOf(target, operation);
    if (target === undefined || reach === undefined) continue;
    yield* await inNamespaceAsync(tx, namespace, async () => {
      const asked = { services, tx, nowMs, target, bearer, request: { ...request, path: each } };
      const users = acceptedUsers({ services, tx }, namespace, each);
      if (users.length > 0) return users.map((user) => ({ name: run.report.pathOf(namespace, user), admits: true }));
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
