/** Selects the secrets of a copy or a move, and checks the client's rights for each. It writes nothing. */
import {
  flatMapPaced,
  type Mounted,
  type MountInfo,
  type OtherPaths,
  type RequestContext,
  refused,
} from "@strongroom/logical";
import { present } from "@strongroom/runtime";
import { CommandSize } from "./command-size.ts";
import { type Route, requireEndpoint, requireSource, type TransferKind, takesDeleted } from "./copy-access.ts";
import { isDeleted, readsAsDeleted } from "./find-version.ts";
import type { KeyMetadata } from "./key-metadata.ts";
import { KvRows } from "./kv-rows.ts";
import { requireCreate, type StoredVersion } from "./store-versions.ts";

export interface Transfer {
  readonly kind: TransferKind;
  /** Names below the source's mount, and the names that the copies get below the destination's. */
  readonly names: ReadonlyMap<string, string>;
  /** The two folders below their mounts, if the client named folders and not the secrets. */
  readonly folders?: { readonly source: string; readonly target: string };
  /** Path with its mount, without the names. */
  readonly destination: string;
  /** Leaves out names that are taken instead of refusing the request. */
  readonly skipExisting: boolean;
  readonly leavesShares: boolean;
  /** A move of a folder takes only as many secrets from the trash as fit. */
  readonly isInSteps?: boolean;
}

export interface PlannedSecret {
  readonly name: string;
  readonly key: string;
  /** Stands for `key` in errors. */
  readonly shownAs: string;
  readonly metadata: KeyMetadata;
  /** They have no data once the plan has exceeded a command. */
  readonly versions: readonly StoredVersion[];
}

export interface TransferPlan {
  readonly target: Mounted;
  readonly secrets: readonly PlannedSecret[];
  /** The names that have lost their secrets since the folder was listed. */
  readonly vanished: readonly string[];
  readonly skipped: number;
  /** The number of deleted versions that a copy leaves out, because the token may not undelete them. */
  readonly withheld: number;
  readonly size: CommandSize;
}

/** Throws `LogicalError` if one of the secrets is refused. */
export async function planTransfer(context: RequestContext, transfer: Transfer): Promise<TransferPlan> {
  const { kind, folders } = transfer;
  const others = present(context.others, "a request copies secrets");
  const target = versionedMountAt(others, transfer.destination);
  const [from, to] = [KvRows.of(context), KvRows.of(target)];
  const size = new CommandSize(kind);
  const plan = { target, secrets: [] as PlannedSecret[], vanished: [] as string[], skipped: 0, withheld: 0, size };
  for (const [name, key] of transfer.names) {
    await context.storage.pacer.step();
    const metadata = from.metadata(name);
    const route = checkedRoute(context, transfer, { name, key, target, hasVersions: metadata?.currentVersion !== 0 });
    if (metadata === undefined) {
      plan.vanished.push(name);
      continue;
    }
    const occupant = to.metadata(key);
    if (occupant !== undefined) {
      plan.skipped++;
      if (transfer.skipExisting) continue;
      const taken =
        folders === undefined ? target.mount.path + key : `a secret in ${target.mount.path}${folders.target}`;
      throw takenName(taken, readsAsDeleted(occupant, context.nowMs));
    }
    const records = metadata.versions.versions().map((number) => ({
      number,
      record: present(metadata.versions.get(number), "a listed version is in its table"),
    }));
    const deleted = records.filter(({ record }) => !record.destroyed && isDeleted(record, context.nowMs));
    const withheld = new Set(deleted.length === 0 || takesDeleted(others, route) ? [] : deleted);
    size.add(target.mount.path + key, metadata.customMetadata.length);
    size.addName(name);
    const kept = records.map((each) =>
      withheld.has(each) ? { ...each, record: { ...each.record, destroyed: true } } : each,
    );
    const versions = await flatMapPaced(context.storage.pacer, kept, ({ number, record }): StoredVersion[] => {
      if (record.destroyed) return [{ record, json: undefined }];
      const json = size.fits ? from.data(name, number) : undefined;
      size.add(target.mount.path + key, json?.length ?? 0);
      return [{ record, json }];
    });
    plan.secrets.push({ name, key, shownAs: route.target.shownAs, metadata, versions });
    plan.withheld += withheld.size;
  }
  return plan;
}

function takenName(taken: string, isSoftDeleted: boolean): Error {
  const advice = ": only its newest version is deleted. To free the name, delete it with all its versions";
  return refused(`${taken} exists already${isSoftDeleted ? advice : ""}`);
}

/** Throws `LogicalError` permission_denied also if no secret has the name, so that a token does not learn which ones exist. */
export function checkedRoute(
  context: RequestContext,
  { kind, folders }: Transfer,
  secret: { readonly name: string; readonly key: string; readonly target: Mounted; readonly hasVersions: boolean },
): Route {
  const { name, key, target } = secret;
  const others = present(context.others, "a request copies secrets");
  const shownAs = folders === undefined ? key : `${folders.target}*`;
  const route: Route = {
    kind,
    source: { mount: context.mount.path, name, shownAs: folders === undefined ? name : `${folders.source}*` },
    target: { mount: target.mount.path, name: key, shownAs },
  };
  if (folders !== undefined) requireEndpoint(others, route);
  requireCreate(others, target, { key, shownAs });
  requireSource(others, route, secret.hasVersions);
  return route;
}

/** Returns the versioned KV mount that serves a path. Throws `LogicalError` if there is none. */
export function versionedMountAt(others: OtherPaths, path: string): Mounted {
  const found = others.mountAt(path);
  requireVersioned(found?.mount, path);
  return present(found, "a mount was found");
}

/** Returns the mount that serves `path`. Throws `LogicalError` unless it keeps versions. */
export function requireVersioned(mount: MountInfo | undefined, path: string): MountInfo {
  if (mount !== undefined && isVersioned(mount)) return mount;
  throw refused(`there is no KV engine with versions at "${path}"`);
}

export function isVersioned({ type, options }: MountInfo): boolean {
  return type === "kv" && options.get("version") === "2";
}
