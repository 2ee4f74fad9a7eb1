/** Reads the secrets of a KV mount from its rows, in the form that the API gives them, and with the deleted versions. */
import { createHash } from "node:crypto";
import { formatDuration } from "@strongroom/runtime";
import { nodeClock } from "@strongroom/runtime/node";
import type { Body } from "../import/kind.ts";
import type { Secret, Version, VersionedSecret } from "../items.ts";
import { RowError } from "./errors.ts";
import type { Folder } from "./folder.ts";
import type { Message } from "./message.ts";
import type { SnapshotMount } from "./snapshot.ts";
import { StoredJson } from "./stored-json.ts";

/** The field of OpenBao's metadata that asks for check-and-set when the metadata is written. */
const METADATA_CAS_REQUIRED = 400;

/** Each method throws `RowError`. */
export interface KvSecrets {
  names(): readonly string[];
  secret(name: string): Secret | undefined;
}

/** Throws `RowError`. */
export function kvSecrets({ entry, rows }: SnapshotMount, isVersioned: boolean): KvSecrets {
  if (isVersioned) return new VersionedSecrets(rows.folder(`${entry.text("backend_aware_uuid")}/`));
  return {
    names: () => Array.from(rows.all(), ({ path }) => path),
    secret: (name) => {
      const row = rows.get(name);
      return row && { name, data: row.json().body };
    },
  };
}

class VersionedSecrets implements KvSecrets {
  readonly #rows: Folder;
  readonly #salt: Buffer | undefined;
  /** The path of each secret's metadata, which is encrypted, by the secret's name. */
  readonly #paths = new Map<string, string>();

  constructor(rows: Folder) {
    this.#rows = rows;
    this.#salt = rows.get("salt")?.bytes();
    for (const row of rows.folder("metadata/").all()) this.#paths.set(row.message().text(1), row.path);
  }

  names(): readonly string[] {
    return [...this.#paths.keys()].sort();
  }

  secret(name: string): VersionedSecret | undefined {
    const path = this.#paths.get(name);
    const metadata = path === undefined ? undefined : this.#rows.get(`metadata/${path}`)?.message();
    if (metadata === undefined) return undefined;
    const versions = metadata.messages(2).map((entry) => {
      const number = entry.integer(1);
      return [number, this.#version(`${name}|${number}`, entry.message(2))];
    });
    return {
      name,
      created_time: metadata.time(5),
      updated_time: metadata.time(6),
      max_versions: metadata.integer(7),
      cas_required: metadata.flag(8),
      delete_version_after: formatDuration(metadata.message(9).integer(1)),
      custom_metadata: metadata.has(10) ? metadata.textMap(10) : null,
      versions: Object.fromEntries(versions),
      ...(metadata.flag(METADATA_CAS_REQUIRED) && { lost: ["metadata_cas_required"] }),
    };
  }

  #version(key: string, state: Message): Version {
    const version = {
      created_time: state.time(1),
      deletion_time: state.time(2),
      destroyed: state.flag(3),
      created_by: authorIn(state, 4),
      deleted_by: authorIn(state, 5),
    };
    if (version.destroyed) return version;
    const hash = createHash("sha256")
      .update(this.#salt ?? "")
      .update(key)
      .digest("hex");
    const row = this.#rows.get(`versions/${hash.slice(0, 3)}/${hash.slice(3)}`);
    if (row === undefined) throw new RowError("the data of a version is missing");
    const data = StoredJson.parse(row.message().text(1)).body;
    return Date.parse(version.deletion_time) <= nodeClock.wallMs()
      ? { ...version, deletedData: data }
      : { ...version, data };
  }
}

/** Vault records authors from 1.21 on. */
function authorIn(state: Message, field: number): Body | null {
  if (!state.has(field)) return null;
  const author = state.message(field);
  return { actor: author.text(1), operation: author.text(2), entity_id: author.text(3) };
}
