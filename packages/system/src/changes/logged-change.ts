/** A change as one client sees it: from its row or from a kept version, and with the present names of its secrets. */
import type { Justification } from "@strongroom/audit";
import type { SystemContext } from "@strongroom/core/endpoint";
import {
  CHANGE_ID,
  type ChangedSecret,
  readChange,
  SecretHistory,
  type StoredChange,
  timeOfChange,
} from "@strongroom/core/history";
import { findMount, type Mount } from "@strongroom/core/mounts";
import { engineContextOf } from "@strongroom/core/pipeline";
import type { JsonMembers } from "@strongroom/core/request";
import { formatTimestamp, type RequestContext } from "@strongroom/logical";
import { present } from "@strongroom/runtime";
import { type AuthMounts, authMountsOf, personOf } from "../access/login-names.ts";
import { mayReadSecret, maySeeSecretKeys, type SecretScope, secretAt } from "../approvals/secret-place.ts";

export interface ShownSecret extends Omit<ChangedSecret, "mountUuid" | "path"> {
  readonly mount: Mount;
  /** The present name below the mount. */
  readonly name: string;
}

export interface LoggedChange {
  readonly id: string;
  readonly timeMs: number;
  readonly client: RequestContext["client"];
  readonly justification?: Justification | undefined;
  readonly secrets: readonly ShownSecret[];
  /** False if the change has further secrets. */
  readonly isWhole: boolean;
}

/** A version that no row names is its own change. */
const VERSION_ID = /^(.+)@([1-9]\d{0,13})$/s;

/** True if a text has the form of an ID that the log shows. */
export function isLogId(id: string): boolean {
  return CHANGE_ID.test(id) || VERSION_ID.test(id);
}

/** Serves one transaction, which must not write. */
export class ChangeReader {
  readonly scope: SecretScope;
  readonly #context: SystemContext;
  readonly #history: SecretHistory;
  #authMounts: AuthMounts | undefined;

  constructor(parts: Pick<SecretScope, "services" | "systems">, context: SystemContext) {
    const { transaction: tx, nowMs, bearer, request, namespace: home } = context;
    this.scope = { ...parts, tx, nowMs, bearer, request, home };
    this.#context = context;
    this.#history = new SecretHistory(parts.services, tx, home);
  }

  /** Returns the mount with a log that serves a path. */
  mountAt(path: string): Mount | undefined {
    const mount = findMount(this.scope.services.mounts.table(this.scope.tx, "read"), path);
    return mount?.backend.changeLog && mount;
  }

  /** True if the client sees the changes of a secret. With `list`, it asks about a folder. */
  shows(mount: Mount, name: string, capability: "read" | "list" = "read"): boolean {
    const others = present(this.#context.others, "the log asks the policies");
    return others.permission(mount.entry.path + mount.backend.changeLog?.shownAt + name, capability) === "always";
  }

  /** Returns undefined unless the client sees a secret of the change. */
  async find(id: string): Promise<LoggedChange | undefined> {
    const [, path = "", version] = VERSION_ID.exec(id) ?? [];
    const mount = this.mountAt(path);
    if (mount !== undefined) {
      const name = path.slice(mount.entry.path.length);
      return name !== "" && this.shows(mount, name) ? this.ofVersion(mount, name, Number(version)) : undefined;
    }
    const stored = CHANGE_ID.test(id) ? this.stored(id) : undefined;
    return stored && (await this.ofRow(id, stored, () => true));
  }

  stored(id: string): StoredChange | undefined {
    return readChange(this.scope.services.identities.rows.view(this.scope.tx), id);
  }

  /** Keeps the secrets that the client sees, and whose present paths `selects` accepts. */
  async ofRow(id: string, stored: StoredChange, selects: (path: string) => boolean): Promise<LoggedChange | undefined> {
    const secrets: ShownSecret[] = [];
    for (const { mountUuid, path, ...secret } of stored.secrets) {
      await this.scope.tx.pacer.step();
      const now = await this.#history.followed({ mountUuid, path }, stored.lastMove);
      const mount = selects(now.path) ? this.mountAt(now.path) : undefined;
      if (mount?.entry.uuid !== now.mountUuid) continue;
      const name = now.path.slice(valuesPath(mount, "").length);
      if (this.shows(mount, name)) secrets.push({ ...secret, mount, name });
    }
    const { client, justification, isPart = false } = stored;
    const isWhole = !isPart && secrets.length === stored.secrets.length;
    return secrets.length === 0 ? undefined : { id, timeMs: timeOfChange(id), client, justification, secrets, isWhole };
  }

  /** It checks no right. */
  ofVersion(mount: Mount, name: string, version: number): LoggedChange | undefined {
    const kept = mount.backend.changeLog?.versions?.describe(engineContextOf(this.scope, mount), name, version);
    if (kept === undefined) return undefined;
    const { client, ...secret } = kept;
    const id = `${mount.entry.path}${name}@${version}`;
    return { id, timeMs: kept.versions.createdMs, client, secrets: [{ ...secret, mount }], isWhole: true };
  }

  async bodyOf({ id, timeMs, client, justification, secrets, isWhole }: LoggedChange): Promise<JsonMembers> {
    const shown: JsonMembers[] = [];
    for (const secret of secrets) {
      await this.scope.tx.pacer.step();
      const { mount, name, operation, versions } = secret;
      const keys = this.#keysOf(secret);
      shown.push({
        name: mount.entry.path + name,
        operation,
        version: versions?.current ?? null,
        keys: keys?.filter((key) => key !== null) ?? null,
        more_keys: keys?.includes(null) ?? false,
      });
    }
    const { approvedBy = [], reason = "", isEmergency = false } = justification ?? {};
    return {
      id,
      time: formatTimestamp(timeMs),
      actor: client?.displayName ?? "",
      entity_id: client?.entityId ?? "",
      entity_name: this.#nameOf(client?.entityId ?? ""),
      approved_by: approvedBy.map(({ entityId, name }) => ({ entity_id: entityId, entity_name: name })),
      reason,
      emergency: isEmergency,
      secrets: shown,
      more_secrets: !isWhole,
      revertible: secrets.every(({ versions }) => versions?.before !== undefined),
    };
  }

  /** All logins of some methods have one display name, such as `approle`. Empty for an entity that the namespace does not have. */
  #nameOf(entityId: string): string {
    const { services, tx, home } = this.scope;
    const entity = entityId === "" ? undefined : services.identities.entities.surviving(tx, entityId);
    if (entity === undefined) return "";
    this.#authMounts ??= authMountsOf(this.scope, home);
    return personOf(this.#authMounts, entity);
  }

  /** Which keys differed tells of the values, so any other client learns at most those that were sent. */
  #keysOf({ mount, name, sent, differing }: ShownSecret): ShownSecret["sent"] {
    const place = (sent ?? differing) && secretAt(this.scope, valuesPath(mount, name));
    if (place === undefined) return undefined;
    if (mayReadSecret(this.scope, place)) return differing ?? sent;
    return maySeeSecretKeys(this.scope, place) ? sent : undefined;
  }
}

/** Returns the path that reads a secret, or the start of those of a folder. */
export function valuesPath({ entry, backend }: Mount, name: string): string {
  return entry.path + (backend.watchable?.dataPrefix ?? "") + name;
}
