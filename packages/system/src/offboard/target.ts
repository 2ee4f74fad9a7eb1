/** Decides which client an offboarding is for, and how its logins are ended. */
import { NO_NAMES } from "@strongroom/audit";
import { inNamespace, isBehindSeal, type Namespace } from "@strongroom/core/common";
import type { Entity } from "@strongroom/core/identity";
import type { Mount } from "@strongroom/core/mounts";
import { clientSubjects, entitySubjects, pathSubject, roleSubject } from "@strongroom/core/token";
import { invalid } from "@strongroom/logical";
import { auditIdOf, type Client } from "../access/client.ts";
import { authMountsOf, displayPrefixOf, ownFormerPaths, personOf } from "../access/login-names.ts";
import { resolveClient } from "../access/resolve-client.ts";
import type { Review } from "../access/review.ts";
import { allAuthMounts, trashedClient } from "./trashed-client.ts";

const TOKEN_ROLES = "auth/token/roles/";

export interface Target {
  readonly client: Client;
  /** The name to show, within the client's namespace. */
  readonly label: string;
  /** The entity to disable. */
  readonly entity?: Entity;
  /** The path of the role to delete, within the client's namespace. */
  readonly role?: string;
  /** Says how the client may still get in afterwards. */
  readonly doubt?: string;
  /** The subjects of the cutoff that ends its batch tokens and delegations. */
  readonly subjects: readonly string[];
}

/** Throws `LogicalError` for a name that stands for several clients, or for none that could be offboarded. */
export async function targetOf(review: Review, within: Namespace, name: string): Promise<Target> {
  const found = await clientOf(review, within, name);
  const { namespace } = found;
  const place = namespace.path.slice(within.path.length);
  const mounts = authMountsOf(review, namespace);
  const client = found.kind === "unknown" ? narrowed(found, [...mounts.values()]) : found;
  const base = { client, label: client.name, subjects: clientSubjects(client.names) };
  // Many tokens may have one display name.
  if (client.kind === "token")
    return { ...base, label: `${client.entry.displayName} (${auditIdOf(review.services, client.name)})` };
  if (isBehindSeal(namespace)) return base;
  if (client.kind === "entity") {
    const { entity } = client;
    const subjects = [...base.subjects, ...entitySubjects(entity)];
    return { client, label: personOf(allAuthMounts(review, namespace), entity), entity, subjects };
  }
  const [login] = client.names.displayNames;
  const mount = [...mounts.values()].find((each) => client.name.startsWith(each.entry.path) || isLoginOf(each, login));
  if (client.kind === "role" && client.names.roles.length === 0) {
    throw invalid(`no token records whether its policies come from ${client.path}: offboard each user`);
  }
  // The short name could not be resolved again once the role is deleted.
  if (client.kind === "role" && !name.endsWith(client.path)) {
    throw invalid(`name a role, or a user without an entity, by its path: ${place}${client.path}`);
  }
  const subjects = [...base.subjects, ...roleSubjects(review, client, mount)];
  const target = { ...base, subjects, ...(client.kind === "role" && { role: client.path }) };
  if (mount === undefined) return target;
  const at = place + mount.entry.path;
  if (login !== undefined && mount.backend.users !== "stored") {
    const doubt = `${at} may still accept the client, which has no entity: give it one, and offboard that`;
    return { ...base, subjects, doubt };
  }
  if (ownFormerPaths(mounts, mount).length === mount.entry.formerPaths.length) return target;
  const doubt = `${at} has moved from a path that another auth method has used too, so earlier logins were not examined: offboard their entities or tokens`;
  return { ...target, doubt };
}

/** A present client comes before one in the trash. But a user without an entity stands for its person only by its path. */
async function clientOf(review: Review, within: Namespace, name: string): Promise<Client> {
  const present = await resolveClient(review, within, name);
  if (present.kind === "unknown") return (await trashedClient(review, within, name)) ?? present;
  if (present.kind !== "role" || !present.path.includes("/users/") || name.endsWith(present.path)) return present;
  const trashed = await trashedClient(review, within, name);
  return trashed?.kind === "entity" ? trashed : present;
}

/**
 * A name that nothing stored has is taken only for an id, the path of a role, or a login. A search also takes it for any
 * display name or role name, which many unrelated tokens may share.
 */
function narrowed(client: Client, mounts: readonly Mount[]): Client {
  const { name, namespace, names } = client;
  if (name.startsWith("auth/")) return client;
  const own = { ...NO_NAMES, tokens: names.tokens, entityIds: names.entityIds, namespaceId: namespace.id };
  const isLogin = mounts.some((mount) => isLoginOf(mount, name));
  return { ...client, names: { ...own, displayNames: isLogin ? [name] : [] } };
}

/** Finds the batch tokens of a role that are in no record, because they are from before cluster version 9. */
function roleSubjects({ services, tx }: Review, client: Client, mount: Mount | undefined): readonly string[] {
  if (client.name.startsWith(TOKEN_ROLES)) {
    const { token } = inNamespace(tx, client.namespace, () => services.mounts.table(tx, "read"));
    return [pathSubject({ mount: token.entry, prefix: `create/${client.name.slice(TOKEN_ROLES.length)}/` })];
  }
  if (mount === undefined || client.names.roleNames.length === 0) return [];
  // Some methods leave the role out of a token's metadata.
  return [client.name.split("/").at(-1) ?? "", ""].map((name) => roleSubject(mount.entry.uuid, name));
}

function isLoginOf(mount: Mount, displayName: string | undefined): boolean {
  return displayName?.startsWith(`${displayPrefixOf(mount)}-`) === true && !displayName.startsWith("token-");
}
