/**
 * Copies secrets with all their versions and settings to paths that are free, in one transaction. The client never sees
 * the values, so this must not become a way to read them: see `checkAccess`.
 */
import { LogicalError, type OtherPaths, type RequestContext, type SecretChange } from "@strongroom/logical";
import { present } from "@strongroom/runtime";
import { LIMITS } from "@strongroom/storage";
import { changeOf } from "./changes.ts";
import { KvRows } from "./kv-rows.ts";

/** Leaves room for the other rows of the request. */
const ROWS_MAX = LIMITS.mutations - 96;
const BYTES_MAX = LIMITS.commandBytes - 256 * 1024;
/** At most what a row takes besides its path and value, and what each segment adds to its key and guard. */
const ROW_BYTES = 256;
const SEGMENT_BYTES = 32;
/** Secrets that are copied before other requests run in between. */
const TURN = 64;

export interface Transfer {
  readonly kind: "copy" | "move";
  /** Names below the source's mount, and the names that the copies get below the destination's. */
  readonly names: ReadonlyMap<string, string>;
  /** Path with its mount, without the names. */
  readonly destination: string;
  /** Leaves out names that are taken instead of refusing the request. */
  readonly skipExisting: boolean;
}

export interface Transferred {
  readonly secrets: number;
  readonly versions: number;
  readonly skipped: number;
}

/** Throws `LogicalError`. */
export async function copySecrets(context: RequestContext, transfer: Transfer): Promise<Transferred> {
  const others = present(context.others, "a request copies secrets");
  const target = versionedMountAt(others, transfer.destination);
  const [from, to] = [KvRows.of(context), KvRows.of(target)];
  const size = new CommandSize();
  const done = { secrets: 0, versions: 0, skipped: 0 };
  const { nowMs } = context;
  const written: SecretChange[] = [];
  const removed: SecretChange[] = [];
  for (const [name, newName] of transfer.names) {
    const places = { source: context.mount.path, name, target: target.mount.path, newName };
    checkAccess(others, transfer.kind, places);
    const metadata = from.metadata(name);
    // Deleted since the folder was listed.
    if (metadata === undefined) continue;
    if (to.metadata(newName) !== undefined) {
      done.skipped++;
      if (transfer.skipExisting) continue;
      throw new LogicalError("invalid_request", `${places.target}${newName} exists already`, { fromState: true });
    }
    const versions = metadata.versions
      .versions()
      .filter((number) => metadata.versions.get(number)?.destroyed === false);
    size.add(`${places.target}${newName}`, transfer.kind === "move" ? 2 : 1, metadata.customMetadata.length);
    for (const number of versions) {
      const data = from.data(name, number);
      size.add(`${places.target}${newName}`, transfer.kind === "move" ? 2 : 1, data.length);
      to.putData(newName, number, data);
      if (transfer.kind === "move") from.deleteData(name, number);
    }
    to.putMetadata(newName, metadata);
    written.push(changeOf({ name: newName, operation: "data-write", before: undefined, after: metadata }, nowMs));
    if (transfer.kind === "move") {
      from.deleteMetadata(name);
      removed.push(changeOf({ name, operation: "metadata-delete", before: metadata, after: undefined }, nowMs));
    }
    done.secrets++;
    done.versions += versions.length;
    if (done.secrets % TURN === 0) await otherRequests(context);
  }
  target.storage.announce?.(written, nowMs);
  context.storage.announce?.(removed, nowMs);
  return done;
}

function otherRequests({ timers }: RequestContext): Promise<void> {
  return new Promise((resolve) => {
    if (timers === undefined) resolve();
    else timers.immediate(resolve);
  });
}

interface Places {
  /** Path of the mount. */
  readonly source: string;
  readonly name: string;
  readonly target: string;
  readonly newName: string;
}

/**
 * The destination needs `create`, and a move `delete` on the source, as if the client did it by hand. A token that may
 * read the source needs nothing else. Any other needs `sudo` on the endpoint, because a policy that grants `update` on the
 * whole mount is usually meant for writing, and it must not see more of the copy than of the source. Throws `LogicalError`
 * permission_denied.
 */
function checkAccess(others: OtherPaths, kind: Transfer["kind"], { source, name, target, newName }: Places): void {
  const needs = (path: string, capability: "create" | "delete" | "sudo"): void => {
    if (others.permission(path, capability) === "always") return;
    throw denied(`this token needs the capability "${capability}" on "${path}"`);
  };
  needs(`${target}data/${newName}`, "create");
  needs(`${target}metadata/${newName}`, "create");
  if (kind === "move") needs(`${source}metadata/${name}`, "delete");
  if (others.permission(`${source}data/${name}`, "read") === "always") return;
  needs(`${source}${kind}/${name}`, "sudo");
  for (const section of ["data", "subkeys", "metadata"]) {
    const copy = `${target}${section}/${newName}`;
    const original = `${source}${section}/${name}`;
    if (others.permission(copy, "read") === "never" || others.permission(original, "read") === "always") continue;
    throw denied(`this token may read "${copy}" but not "${original}", so it cannot copy the secret there`);
  }
}

/** Refuses early what no command can hold. */
class CommandSize {
  #rows = 0;
  #bytes = 0;

  /** `count`: rows with this path; only the first one has the value. */
  add(path: string, count: number, valueBytes: number): void {
    this.#rows += count;
    this.#bytes += valueBytes + count * (ROW_BYTES + path.split("/").length * SEGMENT_BYTES + path.length * 3);
    if (this.#rows <= ROWS_MAX && this.#bytes <= BYTES_MAX) return;
    throw new LogicalError(
      "value_too_large",
      "the secrets are too many or too large for one request; copy fewer at a time",
      { fromState: true },
    );
  }
}

/** Throws `LogicalError`. */
export function versionedMountAt(others: OtherPaths, path: string): NonNullable<ReturnType<OtherPaths["mountAt"]>> {
  const found = others.mountAt(path);
  if (found?.mount.type === "kv" && found.mount.options.get("version") === "2") return found;
  throw new LogicalError("invalid_request", `there is no KV engine with versions at "${path}"`, { fromState: true });
}

function denied(reason: string): LogicalError {
  return new LogicalError("permission_denied", `permission denied: ${reason}`, { fromState: true });
}
