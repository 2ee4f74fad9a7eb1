/** Finds the person or group that a name stands for. */
import { backendOf, CATALOGUE } from "@strongroom/catalogue";
import { type Api, hasStatus, list, orDenied, read, SharingError, write } from "../api.ts";
import { prospectsOf } from "../plan-check.ts";
import { loginName } from "./directory.ts";
import { type HolderBody, listShares, type RunOptions } from "./share.ts";

export interface LoginMount {
  /** Such as `auth/userpass/`. */
  readonly path: string;
  readonly type: string;
  readonly accessor: string;
}

interface User {
  readonly mount: LoginMount;
  readonly user: string;
}

const ALIASES = "identity/entity-alias";

/**
 * Takes an ID, or the name of an entity, a login, a user or a group in any case, or `application:NAME`. A user who has never logged
 * in gets the entity that the first login would create. A plan only checks that. Throws `SharingError`.
 */
export async function requireHolder(
  api: Api,
  folder: string,
  given: string,
  { plans }: RunOptions,
): Promise<HolderBody> {
  const find = async (name: string | undefined) =>
    name ? (await listShares(api, folder, { find: name })).found : undefined;
  const known = await find(given);
  const user = known ? undefined : await userNamed(api, given.replace(/^person:/, "")).catch(orDenied);
  if (user !== undefined && plans) return await plannedEntity(api, user);
  const holder = known ?? (user && (await find(await newEntity(api, user))));
  if (holder !== undefined && holder.state !== "deleted") return holder;
  if (given.startsWith("policy:"))
    throw new SharingError(`${JSON.stringify(given)} names no policy of this namespace. Write the policy first.`);
  if (given.startsWith("application:"))
    throw new SharingError(`${JSON.stringify(given)} names no application with a share. Create one with -app=METHOD.`);
  const application = /^[a-z0-9-]+$/.test(given) && (await find(`application:${given}`));
  throw new SharingError(
    `No person or group of this namespace is named ${JSON.stringify(given)}. ` +
      (application
        ? `For the application, give application:${given}.`
        : "Someone with single sign-on must log in once, with a role that has a name_claim. Invite only a person without a login."),
  );
}

export async function loginMounts(api: Api): Promise<readonly LoginMount[]> {
  const mounts = await read<{ auth: Record<string, LoginMount> }>(api, "sys/internal/ui/mounts");
  return Object.entries(mounts?.auth ?? {}).map(([path, mount]) => ({ ...mount, path: `auth/${path}` }));
}

async function userNamed(api: Api, given: string): Promise<User | undefined> {
  const users: User[] = [];
  for (const mount of await loginMounts(api)) {
    if (backendOf(CATALOGUE, { category: "auth", type: mount.type })?.users !== "stored") continue;
    for (const user of (await list(api, `${mount.path}users/`)).keys()) {
      if ([user, loginName(mount.path, user)].includes(given.toLowerCase())) users.push({ mount, user });
    }
  }
  const [first, other] = users;
  if (other !== undefined) {
    const names = users.map(({ mount, user }) => loginName(mount.path, user));
    throw new SharingError(`Several users have this name. Give one of these: ${names.join(", ")}.`);
  }
  return first;
}

/** Gives a user an entity, and returns a name that finds it. */
async function newEntity(api: Api, user: User): Promise<string> {
  await write(api, ALIASES, aliasOf(user)).catch((error: unknown) => {
    if (hasStatus(error, 403)) throw withoutEntity(user);
    // A login or another administrator may have been first.
    if (!hasStatus(error, 400)) throw error;
  });
  return `person:${loginName(user.mount.path, user.user)}`;
}

/** Makes the checks of `newEntity`, and describes its result. */
async function plannedEntity(api: Api, user: User): Promise<HolderBody> {
  const call = { operation: "update", path: ALIASES, body: aliasOf(user) } as const;
  const [prospect] = await prospectsOf(api, [call], { rehearses: true });
  if (prospect?.kind === "refused") throw withoutEntity(user);
  const name = loginName(user.mount.path, user.user);
  return { kind: "entity", id: name, name, label: user.user, state: "enabled", isNew: true };
}

function aliasOf({ mount, user }: User): object {
  return { name: user, mount_accessor: mount.accessor };
}

function withoutEntity({ user }: User): SharingError {
  return new SharingError(`${user} gets no entity: this name was offboarded, or you may not write aliases.`);
}
