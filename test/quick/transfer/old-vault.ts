/** A node in memory that stands for a Vault. Its API is the node's, and its snapshots have the rows that a test writes. */
import { createHash, createHmac, randomBytes } from "node:crypto";
import { Readable } from "node:stream";
import { oldId } from "@strongroom/system/testing";
import { archiveOf, protobuf, SnapshotWriter, sealWith } from "@strongroom/transfer/testing";
import type { Body, MemoryServer } from "./memory-server.ts";

const HOUR_MS = 3_600_000;

const SALT = "salt";
const folderOf = (mount: string): string => mount.replaceAll("/", "-");

export const sha256 = (text: string): string => createHash("sha256").update(text).digest("hex");
export const uuidFor = (name: string): string =>
  sha256(name).replace(/^(.{8})(.{4})(.{4})(.{4})(.{12}).*/, "$1-$2-$3-$4-$5");
const hmac = (role: string, text: string): string => createHmac("sha256", uuidFor(role)).update(text).digest("hex");

export class OldVault {
  readonly server: MemoryServer;
  readonly #key = randomBytes(32);
  readonly #writer = new SnapshotWriter({ type: "shamir", secret_shares: 1, secret_threshold: 1 });
  readonly #startMs = Date.now();
  /** Runs once, after the next snapshot was saved. */
  afterSaving: (() => void) | undefined;

  constructor(server: MemoryServer) {
    this.server = server;
    server.poseAsVault({ cluster_id: "the-cluster", storage_type: "raft" });
    server.answers.set("read sys/storage/raft/snapshot", async () => {
      const body = Readable.from([await this.snapshot()]);
      this.afterSaving?.();
      this.afterSaving = undefined;
      return { kind: "stream", contentType: "application/gzip", body };
    });
  }

  get share(): string {
    return this.#key.toString("base64");
  }

  async snapshot(): Promise<Buffer> {
    return archiveOf(await this.#writer.members(sealWith(this.#key)));
  }

  timeIn(hours: number): string {
    return new Date(this.#startMs + hours * HOUR_MS).toISOString();
  }

  /** Copies the node's tables of mounts to the rows. `amendments` has further members of entries, by the mount's path. */
  async storeMounts(amendments: Readonly<Record<string, Body>> = {}): Promise<void> {
    for (const [table, prefix] of Object.entries({ mounts: "", auth: "auth/" })) {
      const entries = Object.entries(await this.server.read(`sys/${table}`)).map(([path, entry]) => ({
        ...(entry as Body),
        path,
        uuid: folderOf(prefix + path),
        backend_aware_uuid: "kv",
        ...amendments[prefix + path],
      }));
      this.#writer.put(`core/${table}`, JSON.stringify({ entries }));
    }
  }

  /** A path begins with its mount, or with `sys/`, `core/` or `namespaces/`. An object is stored as JSON, and null removes the row. */
  put(rows: Readonly<Record<string, object | string | null>>): void {
    for (const [path, value] of Object.entries(rows)) {
      const [mount = ""] = /^(?:auth\/)?[^/]+\//.exec(path) ?? [];
      const own = `${mount.startsWith("auth/") ? "auth" : "logical"}/${folderOf(mount)}/`;
      const stored = ["sys/", "core/", "namespaces/"].includes(mount) ? path : own + path.slice(mount.length);
      if (value === null) this.#writer.rows.delete(stored);
      else
        this.#writer.put(stored, typeof value === "string" || value instanceof Buffer ? value : JSON.stringify(value));
    }
  }

  /** Stores a secret of `secret/`. A version that is "destroyed" has no data. */
  putSecret(
    name: string,
    versions: readonly { readonly data?: Body; readonly state?: "deleted" | "destroyed" }[],
  ): void {
    const time = protobuf([1, 1_700_000_000]);
    const entries = versions.map(({ data, state }, index) => {
      const hash = sha256(`${SALT}${name}|${index + 1}`);
      if (data)
        this.put({ [`secret/kv/versions/${hash.slice(0, 3)}/${hash.slice(3)}`]: protobuf([1, JSON.stringify(data)]) });
      const deletion = state === "deleted" ? [[2, time] as const] : [];
      return [
        2,
        protobuf([1, index + 1], [2, protobuf([1, time], ...deletion, [3, Number(state === "destroyed")])]),
      ] as const;
    });
    const metadata = protobuf(
      [1, name],
      ...entries,
      [5, time],
      [6, time],
      [7, 5],
      [10, protobuf([1, "team"], [2, "web"])],
    );
    this.put({ "secret/kv/salt": SALT, [`secret/kv/metadata/${sha256(name)}`]: metadata });
  }

  /** Stores a user of `auth/userpass/` with the hash of an unknown password. */
  putUser(name: string): void {
    this.put({ [`auth/userpass/user/${name}`]: { PasswordHash: btoa(`$2a$10$${".".repeat(53)}`) } });
  }

  /** Stores a token whose accessor is its name, and its lease unless `hours` is null. */
  putToken(name: string, entry: Body = {}, hours: number | null = 1): void {
    const { path = "auth/token/create" } = entry;
    const own = { id: oldId(name), accessor: name, path, policies: ["default", "reader"], cubbyhole_id: name };
    const times = { ttl: hours === null ? 0 : 3600e9, creation_time: Math.floor(this.#startMs / 1000) };
    this.put({ [`sys/token/id/h${sha256(name)}`]: { ...own, ...times, ...entry } });
    if (hours === null) return;
    this.putLease(`${String(path)}/h${sha256(name)}`, { client_token: own.id, auth: { renewable: true } }, hours);
  }

  removeToken(name: string): void {
    this.put({ [`sys/token/id/h${sha256(name)}`]: null, [`sys/expire/id/auth/token/create/h${sha256(name)}`]: null });
  }

  putLease(id: string, entry: Body, hours = 1): void {
    this.put({ [`sys/expire/id/${id}`]: { issue_time: this.timeIn(-2), expire_time: this.timeIn(hours), ...entry } });
  }

  /** Stores a secret ID of a role of `auth/approle/` whose key is the `uuidFor` of its name. A null entry removes it. */
  putSecretId(role: string, secretId: string, entry: Body | null = {}): void {
    const own = {
      secret_id_accessor: uuidFor(secretId),
      creation_time: this.timeIn(-2),
      last_updated_time: this.timeIn(-2),
    };
    this.put({ [`auth/approle/secret_id/${hmac(role, role)}/${hmac(role, secretId)}`]: entry && { ...own, ...entry } });
  }
}

/** Returns the numbers of the proven, copied and left things in the report of a complete move, by mount and kind. */
export function countsOf({ mounts }: Body): Body {
  return Object.fromEntries(
    (mounts as Body[]).map(({ mount, what, proven, copied, left }) => [
      `${String(mount)} ${String(what)}`,
      [proven, copied, left],
    ]),
  );
}

/** Returns the sorted lines of what a complete move has left: the gaps, or the others. */
export function leftOf({ left }: Body, areGaps: boolean): string[] {
  const some = (left as Body[]).filter(({ gap }) => gap === areGaps);
  return some
    .map(({ mount, count, what, reason }) => `${String(mount)} ${String(count)} ${String(what)}: ${String(reason)}`)
    .sort();
}
