/** The rollout group that a request of an instance names, among those of its token's identity. */
import { isDeepStrictEqual } from "node:util";
import type { CoreServices, SystemBackend, SystemContext } from "@strongroom/core/endpoint";
import { type Fields, invalidField, refused } from "@strongroom/logical";
import { CONSUMER_FIELDS, consumerNameOf } from "./consumer-name.ts";
import { type Group, type GroupsRow, type HealthyFolder, readGroups, type Turn, writeGroups } from "./groups.ts";
import { HealthyFolders } from "./healthy-folders.ts";
import { HealthyVersions } from "./healthy-versions.ts";
import { identityOf } from "./identity.ts";
import { TokenSecrets } from "./token-secrets.ts";

export type Services = Pick<CoreServices, "identities" | "mounts" | "namespaces" | "policies"> & {
  readonly systems: () => readonly SystemBackend[];
};

const MAX_GROUPS = 64;
/** The limits for all groups of an identity together. */
export const MAX_TURNS = 256;
const MAX_VERSIONS = 512;
const MAX_FOLDER_BYTES = 65_536;
/** A waiting instance keeps the row from expiring, with one write in this time. */
const REFRESH_MS = 86_400_000;
const NAME = /^\w[\w.-]{0,127}$/;

const GROUP_FIELD = { group: { type: "string", description: "The name of the group.", default: "" } } as const;
export const MEMBER_FIELDS: typeof CONSUMER_FIELDS & typeof GROUP_FIELD = { ...CONSUMER_FIELDS, ...GROUP_FIELD };

export class OwnGroup implements Group {
  readonly name: string;
  readonly consumer: string;
  readonly turns: readonly Turn[];
  /** `save` and `refresh` store the changes of `versions` and `sets`. */
  readonly versions: HealthyVersions;
  readonly sets: HealthyFolders;
  readonly #stored: Group | undefined;
  readonly #row: GroupsRow | undefined;
  readonly #nowMs: number;
  readonly #write: (groups: readonly Group[]) => void;

  constructor(services: Services, context: SystemContext, fields: Fields<typeof MEMBER_FIELDS>) {
    const { transaction: tx, token, nowMs } = context;
    const { host, instance } = consumerNameOf(fields);
    this.name = checkedName("group", fields.get("group"));
    this.consumer = `${host}/${instance}`;
    const view = services.identities.rows.view(tx);
    const { key, name: identity } = identityOf(token);
    this.#row = readGroups(view, key);
    this.#stored = this.#row?.groups.find(({ name }) => name === this.name);
    this.turns = this.#stored?.turns ?? [];
    const secrets = new TokenSecrets(services, services.systems(), context);
    const healthy = this.#stored?.healthy ?? [];
    this.versions = new HealthyVersions(services, context, secrets, healthy);
    const folders = this.#stored?.folders ?? [];
    this.sets = new HealthyFolders(services, context, secrets, folders);
    this.#nowMs = nowMs;
    this.#write = (groups) => writeGroups(view, key, { identity, groups, writtenMs: nowMs });
  }

  get isNew(): boolean {
    return this.#stored === undefined;
  }

  get hasRoom(): boolean {
    return (this.#row?.groups ?? []).reduce((sum, { turns }) => sum + turns.length, 0) < MAX_TURNS;
  }

  /** A new group takes the place of the one that has been idle longest, if there is no room. */
  save(change: Omit<Group, "name">): void {
    const others = (this.#row?.groups ?? []).filter((group) => group !== this.#stored);
    if (others.length >= MAX_GROUPS) {
      const idle = others.findIndex(({ turns }) => turns.length === 0);
      if (idle < 0) throw refused(`this identity has ${MAX_GROUPS} groups with turns: resume those that are stopped`);
      others.splice(idle, 1);
    }
    const recorded = { healthy: this.#healthy(), folders: this.#folders() };
    this.#write([...others, { name: this.name, ...this.#stored, ...recorded, ...change }]);
  }

  /** Writes only if the versions or folders have changed, or the row would expire otherwise. */
  refresh(): void {
    const { healthy, folders } = this.#stored ?? {};
    if (!isDeepStrictEqual([this.#healthy(), this.#folders()], [healthy, folders])) this.save({ turns: this.turns });
    else if (this.#row !== undefined && this.#nowMs - this.#row.writtenMs >= REFRESH_MS) this.#write(this.#row.groups);
  }

  /** Without room, the versions that have not changed for the longest time are dropped. */
  #healthy(): Group["healthy"] {
    const others = (this.#row?.groups ?? []).filter((group) => group !== this.#stored);
    const room = others.reduce((left, { healthy = [] }) => left - healthy.length, MAX_VERSIONS);
    const { all } = this.versions;
    return room > 0 && all.length > 0 ? all.slice(-room) : undefined;
  }

  /** The same holds for folders. */
  #folders(): Group["folders"] {
    const sizeOf = (folder: HealthyFolder): number => Buffer.byteLength(JSON.stringify(folder));
    const others = (this.#row?.groups ?? []).flatMap((group) => (group === this.#stored ? [] : (group.folders ?? [])));
    let room = others.reduce((left, folder) => left - sizeOf(folder), MAX_FOLDER_BYTES);
    const kept: HealthyFolder[] = [];
    for (const folder of this.sets.all.toReversed()) {
      if (sizeOf(folder) > room) continue;
      room -= sizeOf(folder);
      kept.unshift(folder);
    }
    return kept.length > 0 ? kept : undefined;
  }
}

export function checkedName(field: string, name: string): string {
  if (NAME.test(name)) return name;
  throw invalidField(`${field} must have 1 to 128 letters, digits, underscores, dots or hyphens`);
}
