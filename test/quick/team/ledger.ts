/** What the team may rely on, from the requests that the server has acknowledged. It shares no code with the product. */

export type Data = Readonly<Record<string, string>>;
export type Person = "ann" | "bob" | "pia" | "admin";

export interface Version {
  readonly data: Data;
  state: "live" | "deleted" | "destroyed";
  /** What a read returned before it was written. */
  readonly replaced?: Data | undefined;
  /** The same for all versions that one request has written. A copy has none. */
  change?: number | undefined;
  readonly isCopied?: true;
}

export interface Source {
  secret: Secret;
  readonly key: string;
}

/** The number of versions that a write keeps in each mount. `plain/` has no versions. */
export const KEPT: Readonly<Record<string, number>> = { secret: 10, small: 2, plain: 1 };

/** A secret stays the same object when it moves, or goes to the trash and returns. */
export class Secret {
  /** Such as `secret/shop/prod/env`. */
  name: string;
  current = 0;
  readonly versions = new Map<number, Version>();
  rotatedKey: string | undefined;
  readonly follows = new Map<string, Source>();
  /** The people who have read it, or the original of this copy. */
  readonly readers = new Set<Person>();
  /** Its readers and writers, and those of the secrets from which keys were promoted. */
  readonly knowers = new Set<Person>();
  /** The values that `kv unshare` has marked here. */
  readonly marked = new Set<string>();
  /** Its changes while its folder was protected. */
  protectedChanges: { readonly who: Person; readonly isApproved: boolean }[] = [];
  /** The time until which a program certainly counts as running with it. */
  usedUntilMs = 0;

  constructor(name: string) {
    this.name = name;
  }

  get hasVersions(): boolean {
    return hasVersions(this.name);
  }

  /** Undefined while the current version is deleted or destroyed. */
  get data(): Data | undefined {
    const version = this.versions.get(this.current);
    return version?.state === "live" ? version.data : undefined;
  }

  get keptValues(): readonly string[] {
    return [...this.versions.values()].flatMap(({ data, state }) => (state === "destroyed" ? [] : Object.values(data)));
  }

  write(data: Data): void {
    const replaced = this.data;
    this.versions.set(++this.current, { data, state: "live", replaced });
    this.dropOldVersions();
  }

  dropOldVersions(): void {
    const kept = KEPT[mountOf(this.name)] ?? 1;
    for (const number of this.versions.keys()) if (number <= this.current - kept) this.versions.delete(number);
  }
}

export class Ledger {
  readonly secrets = new Map<string, Secret>();
  /** The oldest comes first. */
  readonly trash: Secret[] = [];
  protectedFolders = new Set<string>();
  /** The protected folders that name bob as a direct writer. */
  directFolders = new Set<string>();
  /** Each is a person's name, a space and a folder. */
  shares = new Set<string>();
  readonly known: Readonly<Record<Person, Set<string>>> = {
    ann: new Set(),
    bob: new Set(),
    pia: new Set(),
    admin: new Set(),
  };
  /** The group is an editor of the folder. */
  readonly crew: { folder: string; readonly members: Set<Person> } = { folder: "", members: new Set() };
  readonly leavers = new Set<Person>();
  #values = 0;

  /** Returns a value that no secret has had. */
  newValue(): string {
    return `<${++this.#values}>`;
  }

  /** Returns the secret of this name, which is new if there was none. */
  at(name: string): Secret {
    return this.secrets.getOrInsertComputed(name, () => new Secret(name));
  }

  /** `place` is the name of a secret, or a folder with its last slash. */
  within(place: string): readonly Secret[] {
    return [...this.secrets.values()].filter(({ name }) => isWithin(name, place));
  }

  read(who: Person, secret: Secret, data: Data): void {
    secret.readers.add(who);
    this.learn(who, secret, data);
  }

  learn(who: Person, secret: Secret, data: Data): void {
    secret.knowers.add(who);
    for (const value of Object.values(data)) this.known[who].add(value);
  }

  /** A folder takes its shares, its protection and its secrets in the trash along. */
  move(from: string, to: string): void {
    const trashed = this.trash.filter(({ name }) => from.endsWith("/") && name.startsWith(from));
    const moved = this.within(from);
    // A follower in the trash returns without the keys whose source has moved.
    for (const { follows } of this.trash)
      for (const [key, { secret }] of follows) if (moved.includes(secret)) follows.delete(key);
    // The log belongs to a name, so that of a namesake in the trash leaves too.
    for (const secret of this.trash) if (secret.name === from) secret.protectedChanges = [];
    for (const { name } of moved) this.secrets.delete(name);
    for (const secret of [...moved, ...trashed]) secret.name = renamed(secret.name, from, to);
    for (const secret of moved) this.secrets.set(secret.name, secret);
    this.protectedFolders = new Set(this.protectedFolders.values().map((folder) => renamed(folder, from, to)));
    this.crew.folder = renamed(this.crew.folder, from, to);
    this.directFolders = new Set(this.directFolders.values().map((folder) => renamed(folder, from, to)));
    const shares = this.shares.values().map((share) => share.split(" "));
    this.shares = new Set(shares.map(([who, folder = ""]) => `${who} ${renamed(folder, from, to)}`));
  }

  copy(from: string, to: string): void {
    for (const original of this.within(from)) {
      const copy = this.at(renamed(original.name, from, to));
      copy.current = original.current;
      for (const [number, version] of original.versions)
        copy.versions.set(number, { ...version, change: undefined, isCopied: true });
      copy.dropOldVersions();
      for (const who of original.readers) copy.readers.add(who);
      for (const who of original.knowers) copy.knowers.add(who);
      for (const value of original.marked) copy.marked.add(value);
    }
  }

  /** True if a protection holds the changes of `who`, or by default those of anyone. */
  isProtected(name: string, who?: Person): boolean {
    const holds = (folder: string): boolean => who !== "bob" || !this.directFolders.has(folder);
    return [...this.protectedFolders].some((folder) => name.startsWith(folder) && holds(folder));
  }

  mayEdit(who: Person, name: string): boolean {
    const isOfCrew = this.crew.members.has(who) && this.crew.folder === folderOf(name);
    return !this.leavers.has(who) && (isOfCrew || this.shares.has(`${who} ${folderOf(name)}`));
  }

  /** Enters the values that a former editor of a folder knows there, also in the trash. */
  markKnown(who: Person, folder: string): void {
    for (const secret of [...this.secrets.values(), ...this.trash].filter(({ name }) => name.startsWith(folder)))
      for (const value of secret.keptValues) if (this.known[who].has(value)) secret.marked.add(value);
  }
}

function mountOf(name: string): string {
  return name.slice(0, name.indexOf("/"));
}

export function folderOf(name: string): string {
  return name.slice(0, name.lastIndexOf("/") + 1);
}

export function hasVersions(name: string): boolean {
  return mountOf(name) !== "plain";
}

/** Returns the path of the API for a name. */
export function pathOf(name: string, section = "data"): string {
  return hasVersions(name) ? name.replace("/", `/${section}/`) : name;
}

function isWithin(name: string, place: string): boolean {
  return place.endsWith("/") ? name.startsWith(place) : name === place;
}

export function renamed(name: string, from: string, to: string): string {
  return isWithin(name, from) ? to + name.slice(from.length) : name;
}

/** Returns `a=<1> b=<2>`. */
export function shown(data: Data | undefined): string {
  const pairs = Object.entries(data ?? {}).map(([key, value]) => `${key}=${value}`);
  return pairs.toSorted().join(" ") || "nothing";
}
