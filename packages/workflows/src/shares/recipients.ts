/** Finds the person or group that a name stands for. */
import { backendOf, CATALOGUE } from "@strongroom/catalogue";
import { type Api, hasStatus, list, orDenied, read, SharingError, write } from "../api.ts";
import { loginName } from "./directory.ts";
import { type HolderBody, listShares, type RunOptions } from "./share.ts";

export interface LoginMount {
  /** Such as `auth/userpass/`. */
  readonly path: string;
  readonly type: string;
  readonly accessor: string;
}

/**
 * Takes an ID, or the name of an entity, a login, a user or a group in any case, or `application:NAME`. Except in a plan, a user who has never logged
 * in gets the entity that the first login would create. Throws `SharingError`.
 */
export async function requireHolder(
  api: Api,
  folder: string,
  given: string,
  { plans }: RunOptions,
): Promise<HolderBody> {
  const find = async (name: string | undefined) =>
    name ? (await listShares(api, folder, { find: name })).found : undefined;
  const holder =
    (await find(given)) ??
    (plans ? undefined : await find(await newLogin(api, given.replace(/^person:/, "")).catch(orDenied)));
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

/** Gives the user of that name an entity, and returns the name of its login. */
async function newLogin(api: Api, given: string): Promise<string | undefined> {
  const users: { readonly mount: LoginMount; readonly user: string }[] = [];
  for (const mount of await loginMounts(api)) {
    if (backendOf(CATALOGUE, { category: "auth", type: mount.type })?.users !== "stored") continue;
    for (const user of (await list(api, `${mount.path}users/`)).keys()) {
      if ([user, loginName(mount.path, user)].includes(given.toLowerCase())) users.push({ mount, user });
    }
  }
  const [first, other] = users;
  if (first === undefined) return undefined;
  if (other !== undefined) {
    const names = users.map(({ mount, user }) => loginName(mount.path, user));
    throw new SharingError(`Several users have this name. Give one of these: ${names.join(", ")}.`);
  }
  await write(api, "identity/entity-alias", { name: first.user, mount_accessor: first.mount.accessor }).catch(
    (error: unknown) => {
      if (hasStatus(error, 403))
        throw new SharingError(`${given} gets no entity: this name was offboarded, or you may not write aliases.`);
      // A login or another administrator may have been first.
      if (!hasStatus(error, 400)) throw error;
    },
  );
  return `person:${loginName(first.mount.path, first.user)}`;
}
