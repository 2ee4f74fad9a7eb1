/** The secrets that one watch covers, and its token's current access to them. */
import { invalid, LogicalError, type MountInfo, type Watchable } from "@strongroom/logical";
import type { CompiledAcl } from "@strongroom/policy";
import type { FeedChange } from "../feed/feed-rows.ts";
import type { Mount } from "../mounts/mount-table.ts";
import { findMount, type Mounts } from "../mounts/mounts.ts";
import { deniedByPolicy } from "../request/errors.ts";
import type { WithAccess } from "./open-streams.ts";
import { mayRead } from "./stream-access.ts";

interface WatchedPathParts {
  readonly mounts: Mounts;
  readonly withAccess: WithAccess;
}

interface Access {
  readonly acl: CompiledAcl;
  /** Changes when a KV mount gets versions. */
  readonly watchable: Watchable;
}

export class WatchedPath {
  readonly mount: MountInfo;
  readonly #parts: WatchedPathParts;
  /** Below the mount. The folder is empty or ends in a slash. */
  readonly #name: string;
  readonly #folder: string;
  #granted: Access | undefined;

  /** `path` includes the mount's. Throws `PermissionDeniedError` and `LogicalError`. */
  constructor(path: string, parts: WatchedPathParts) {
    this.#parts = parts;
    this.mount = parts.withAccess((acl, tx) => {
      const mount = findMount(parts.mounts.table(tx, "read"), path);
      if (mount?.backend.watchable !== undefined) return mount.info;
      throw unwatchable(acl, path, mount);
    });
    const name = path.slice(this.mount.path.length);
    this.#name = name;
    this.#folder = name === "" || name.endsWith("/") ? name : `${name}/`;
    this.authorize();
  }

  contains({ mount, name }: FeedChange): boolean {
    return (name === this.#name || name.startsWith(this.#folder)) && mount === this.mount.uuid;
  }

  /** Throws like `authorize`. */
  mayRead({ name }: FeedChange): boolean {
    const { acl, watchable } = this.authorize();
    return mayRead(acl, this.mount.path + watchable.dataPrefix + name);
  }

  /** Throws `PermissionDeniedError` if the token may read none of the secrets, and `LogicalError` if the mount is gone. */
  authorize(): Access {
    const { path, uuid } = this.mount;
    return this.#parts.withAccess((acl, tx) => {
      const mount = this.#parts.mounts.table(tx, "read").byPath.get(path);
      const watchable = mount?.info.uuid === uuid ? mount.backend.watchable : undefined;
      if (watchable === undefined)
        throw new LogicalError("unsupported_path", `the mount ${path} was disabled or moved`);
      if (this.#granted?.acl === acl && this.#granted.watchable === watchable) return this.#granted;
      const data = path + watchable.dataPrefix;
      if (!mayRead(acl, data + this.#name) && !acl.readsBelow(data + this.#folder)) throw deniedByPolicy();
      this.#granted = { acl, watchable };
      return this.#granted;
    });
  }
}

/** A token without access must not learn which mounts exist. */
function unwatchable(acl: CompiledAcl, path: string, mount: Mount | undefined): Error {
  if (path === "") return invalid("name the mount to watch, as in sys/watch/secret");
  if (!acl.reaches(path.replace(/\/?$/, "/"))) return deniedByPolicy();
  return mount === undefined
    ? new LogicalError("unsupported_path", `there is no mount at "${path}"`, { subcode: "no_mount" })
    : invalid(`a mount of the type ${mount.info.type} cannot be watched`);
}
