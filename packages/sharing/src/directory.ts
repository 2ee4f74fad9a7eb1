/** The people and groups of a namespace. Each is read at most once. */
import type { TemplateContext } from "@strongroom/policy/rules";
import { type Api, list, read } from "./api.ts";
import type { Recipient } from "./share.ts";

export interface Person {
  readonly name: string;
  /** Such as `userpass-mia`. */
  readonly logins: readonly string[];
  readonly disabled?: boolean;
}

export interface Group {
  readonly id: string;
  readonly name: string;
  readonly modify_index: number;
  readonly metadata: Metadata;
  readonly policies: readonly string[];
  readonly member_entity_ids: readonly string[] | null;
  readonly member_group_ids: readonly string[] | null;
  readonly temporary_members?: Readonly<Record<string, string>>;
}

/** The IDs of all that a share reaches, through any depth of groups. */
export interface Members {
  readonly people: ReadonlySet<string>;
  readonly groups: ReadonlySet<string>;
}

type Metadata = Readonly<Record<string, string>> | null;
type Described = { readonly id: string; readonly name: string; readonly metadata: Metadata };

interface Entity extends Described {
  readonly group_ids: readonly string[];
  readonly aliases: readonly (Described & { readonly mount_accessor: string; readonly custom_metadata: Metadata })[];
}

export class Directory {
  readonly #api: Api;
  readonly #reads = new Map<string, Promise<unknown>>();
  #people: Promise<ReadonlyMap<string, Person>> | undefined;

  constructor(api: Api) {
    this.#api = api;
  }

  /** Returns all entities by ID. */
  people(): Promise<ReadonlyMap<string, Person>> {
    this.#people ??= list<Person>(this.#api, "identity/entity/id/", { brief: "true" });
    return this.#people;
  }

  groupNamed(name: string): Promise<Group | undefined> {
    return this.#read(groupPath(name));
  }

  async membersOf({ kind, id }: Pick<Recipient, "kind" | "id">): Promise<Members> {
    const people = new Set(kind === "person" ? [id] : []);
    const groups = new Set(kind === "group" ? [id] : []);
    for (const each of groups) {
      const group = await this.#group(each);
      for (const member of group?.member_entity_ids ?? []) people.add(member);
      for (const member of Object.keys(group?.temporary_members ?? {})) people.add(member);
      for (const member of group?.member_group_ids ?? []) groups.add(member);
    }
    return { people, groups };
  }

  /** Returns the values of the templates in the rules of a person, or in those of any member of a group. */
  async templatesOf({ kind, id }: Pick<Recipient, "kind" | "id">): Promise<TemplateContext> {
    const entity = kind === "person" ? await this.#read<Entity>(`identity/entity/id/${id}`) : undefined;
    const found = await Promise.all((entity?.group_ids ?? [id]).map((each) => this.#group(each)));
    const groups = found.flatMap((group) => (group === undefined ? [] : [valuesOf(group)]));
    if (entity === undefined) return { groups };
    const aliases = entity.aliases.map(
      (alias) => [alias.mount_accessor, { ...valuesOf(alias), customMetadata: mapOf(alias.custom_metadata) }] as const,
    );
    return { entity: { ...valuesOf(entity), aliases: new Map(aliases) }, groups };
  }

  #group(id: string): Promise<Group | undefined> {
    return this.#read(`identity/group/id/${id}`);
  }

  #read<Data>(path: string): Promise<Data | undefined> {
    const data = this.#reads.get(path) ?? read(this.#api, path);
    this.#reads.set(path, data);
    return data as Promise<Data | undefined>;
  }
}

export function groupPath(name: string): string {
  return `identity/group/name/${name}`;
}

/** Returns the name of a user's logins, such as `userpass-mia` for the mount `auth/userpass/`. */
export function loginName(mount: string, user: string): string {
  return `${mount.replace(/^auth\//, "").replaceAll("/", "-")}${user}`.toLowerCase();
}

function valuesOf({ id, name, metadata }: Described): TemplateContext["groups"][number] {
  return { id, name, metadata: mapOf(metadata) };
}

function mapOf(metadata: Metadata): ReadonlyMap<string, string> {
  return new Map(Object.entries(metadata ?? {}));
}
