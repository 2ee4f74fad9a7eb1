/** A connection as `binddn`, and the entries that it finds. All functions throw `LogicalError`. */
import {
  type Directory,
  DirectoryError,
  type DirectoryReader,
  findBindDn,
  searchDn,
  withDirectory,
} from "@strongroom/ldap";
import {
  boundedWait,
  OutsideChange,
  type PrepareContext,
  type RequestContext,
  type RowReader,
  refused,
  type Wait,
} from "@strongroom/logical";
import { RetiredSettings } from "../common/retired-settings.ts";
import { type AccountName, accountId, ROOT, requireAccount } from "./account-row.ts";
import { CONFIG, type ConfigRow, userAttribute } from "./config-row.ts";

export interface RootSession<Connection = DirectoryReader> {
  readonly directory: Connection;
  readonly config: ConfigRow;
}

/** What the engine binds with. During a rotation the directory has one of two passwords. */
export interface RootLogin {
  readonly config: ConfigRow;
  readonly passwords: readonly string[];
}

export interface RootSource {
  read<T>(body: (storage: RowReader) => T): Promise<T>;
  /** Used in place of the stored one. */
  readonly login?: RootLogin | undefined;
}

export const RETIRED: RetiredSettings<RootLogin> = new RetiredSettings<RootLogin>({
  read: (storage) => CONFIG.read(storage) && readRoot(storage),
  serverOf: ({ config }) => config.url.toLowerCase(),
});

/** Returns the member of a new lease that names its directory. */
export function markOf({ storage }: RequestContext): { readonly server: string } {
  return RETIRED.markOf(readRoot(storage));
}

/** Reads the directory. It works during a rotation of the root password too, and after one that was interrupted. */
export function asRoot<T>(source: RootSource, wait: Wait, read: (session: RootSession) => Promise<T>): Promise<T> {
  return bound(source, wait, read);
}

/** Changes the directory, on a connection as that of `asRoot`. */
export function changeAsRoot<T>(
  source: RootSource,
  wait: Wait,
  change: (session: RootSession<Directory>) => Promise<T>,
): OutsideChange<T> {
  return new OutsideChange(() => bound(source, wait, change));
}

async function bound<T>(
  source: RootSource,
  wait: Wait,
  work: (session: RootSession<Directory>) => Promise<T>,
): Promise<T> {
  const readLogin = async (): Promise<RootLogin> => source.login ?? source.read(readRoot);
  const { config, passwords } = await readLogin();
  return withDirectory(config, wait, async (directory) => {
    const tried = new Set<string>();
    let [password] = passwords;
    while (password !== undefined) {
      if (await directory.accepts({ dn: bindName(config), password })) return work({ directory, config });
      tried.add(password);
      const latest = await readLogin();
      // The password of another directory must not be sent to this one.
      password = latest.config.url === config.url ? latest.passwords.find((other) => !tried.has(other)) : undefined;
    }
    throw new DirectoryError(`the directory rejects binddn "${config.binddn}" with its bindpass`);
  });
}

/** The ids of the entries that a role or set is about to manage, by username. */
export async function identifyAccounts(
  { storage, signal }: PrepareContext,
  names: readonly AccountName[],
): Promise<ReadonlyMap<string, string>> {
  const ids = new Map<string, string>();
  if (names.length === 0) return ids;
  await asRoot({ read: async (body) => body(storage) }, boundedWait(signal), async (session) => {
    for (const name of names) ids.set(name.username, accountId(await requireManagedDn(session, name)));
  });
  return ids;
}

/** Finds the entry of a static role or of a library set. A new password for the engine's own entry would lock it out. */
export async function requireManagedDn(session: RootSession, { dn, username }: AccountName): Promise<string> {
  const { directory, config } = session;
  const attribute = userAttribute(config);
  const search = { base: config.userdn, attribute, value: username };
  const found = dn === "" ? await searchDn(directory, search) : (await directory.read(dn))?.dn;
  const wanted = dn || `with ${attribute}=${username} below userdn "${config.userdn}"`;
  if (found === undefined) throw refused(`the directory has no single entry ${wanted}`);
  if (found !== (await findRootDn(session))) return found;
  throw refused(`${JSON.stringify(username)} is the engine's own account: use rotate-root`);
}

export async function requireRootDn(session: RootSession): Promise<string> {
  const dn = await findRootDn(session);
  if (dn !== undefined) return dn;
  throw refused(`unable to rotate root credentials: the directory has no entry for "${session.config.binddn}"`);
}

export function findRootDn({ directory, config }: RootSession): Promise<string | undefined> {
  return findBindDn(directory, { base: config.userdn, name: bindName(config) });
}

function bindName({ binddn, upndomain }: ConfigRow): string {
  return upndomain === "" || /[=@\\]/.test(binddn) ? binddn : `${binddn}@${upndomain}`;
}

function readRoot(storage: RowReader): RootLogin {
  const config = CONFIG.require(storage);
  const { password, pending } = requireAccount(storage, ROOT);
  return { config, passwords: pending === undefined ? [password] : [password, pending.password] };
}
