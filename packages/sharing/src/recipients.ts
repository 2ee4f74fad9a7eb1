/** Finds the person or group that a name stands for. */
import { backendOf, CATALOGUE } from "@strongroom/catalogue";
import { type Api, hasStatus, list, read, SharingError, write } from "./api.ts";
import { Directory, loginName } from "./directory.ts";
import { NAME_PREFIX, type Recipient } from "./share.ts";

export interface LoginMount {
  /** Such as `auth/userpass/`. */
  readonly path: string;
  readonly type: string;
  readonly accessor: string;
}

/** No person or group has the name. */
export class UnknownNameError extends SharingError {}

const KIND = /^(person|group|application):(.+)$/s;
const GENERATED_NAME = /^(?:entity|group)_[0-9a-f]{8}/;

/** Splits a name such as `group:dev`, in which the kind is optional. */
export function parseName(given: string): { readonly kind: string | undefined; readonly name: string } {
  const [, kind, name = given] = KIND.exec(given) ?? [];
  return { kind, name };
}

/**
 * Takes an ID, or the name of an entity, a login, a user or a group in any case. With `createsEntity`, a user who has never
 * logged in gets the entity that the first login would create. Throws `SharingError`.
 */
export async function findRecipient(
  api: Api,
  given: string,
  { createsEntity = false }: { readonly createsEntity?: boolean } = {},
): Promise<Recipient> {
  const { kind, name } = parseName(given);
  const mounts = await loginMounts(api);
  const all = [...(await peopleNamed(api, name, mounts)), ...(await groupsNamed(api, name))];
  const found = all.filter((each) => (kind ?? each.kind) === each.kind);
  if (found.length > 1) {
    const kinds = new Set(found.map((each) => each.kind));
    const choices = found.map((each) =>
      kinds.size === found.length ? `${each.kind}:${name}` : `${each.id} (${each.name})`,
    );
    throw new SharingError(`${JSON.stringify(given)} has several meanings. Give one of these: ${choices.join(", ")}.`);
  }
  const recipient = found[0] ?? (createsEntity && kind !== "group" ? await newEntity(api, name, mounts) : undefined);
  if (recipient !== undefined) return recipient;
  throw new UnknownNameError(
    `No person or group of this namespace is named ${JSON.stringify(name)}. Invite the person first, or give a login with its auth method, such as userpass-mia.`,
  );
}

/** Returns the caller, or undefined if its token belongs to no person of the namespace. */
export async function findCaller(api: Api): Promise<Recipient | undefined> {
  const { entity_id: id = "" } = (await read<{ entity_id?: string }>(api, "auth/token/lookup-self")) ?? {};
  return id === "" ? undefined : (await peopleNamed(api, id, await loginMounts(api)))[0];
}

export async function loginMounts(api: Api): Promise<readonly LoginMount[]> {
  const mounts = await read<{ auth: Record<string, LoginMount> }>(api, "sys/internal/ui/mounts");
  return Object.entries(mounts?.auth ?? {}).map(([path, mount]) => ({ ...mount, path: `auth/${path}` }));
}

async function peopleNamed(api: Api, given: string, mounts: readonly LoginMount[]): Promise<readonly Recipient[]> {
  const wanted = given.toLowerCase();
  const asLogin = [wanted, ...mounts.map(({ path }) => loginName(path, wanted))];
  return [...(await new Directory(api).people())].flatMap(([id, { name, logins }]) => {
    const login = logins.find((each) => asLogin.includes(each.toLowerCase()));
    if (id !== wanted && name.toLowerCase() !== wanted && login === undefined) return [];
    return { kind: "person", id, name: GENERATED_NAME.test(name) ? (login ?? logins[0] ?? name) : name };
  });
}

async function groupsNamed(api: Api, given: string): Promise<readonly Recipient[]> {
  const groups = await list<{ name: string; alias?: { name: string } } | undefined>(api, "identity/group/id/");
  return [...groups].flatMap(([id, group]) => {
    const name = GENERATED_NAME.test(group?.name ?? "") ? (group?.alias?.name ?? group?.name) : group?.name;
    const isMeant = [id, name, group?.name].some((each) => each?.toLowerCase() === given.toLowerCase());
    return isMeant && !name?.startsWith(NAME_PREFIX) ? { kind: "group", id, name: name ?? id } : [];
  });
}

async function newEntity(api: Api, given: string, mounts: readonly LoginMount[]): Promise<Recipient | undefined> {
  const users: { readonly mount: LoginMount; readonly user: string }[] = [];
  for (const mount of mounts) {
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
      // A login or another administrator may have been first.
      if (!hasStatus(error, 400)) throw error;
    },
  );
  return (await peopleNamed(api, loginName(first.mount.path, first.user), mounts))[0];
}
