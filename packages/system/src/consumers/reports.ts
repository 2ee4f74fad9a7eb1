/** Finds the reports about a secret or a folder. */
import { folderPages, inNamespace, isOpen, type Namespace, namespaceOf } from "@strongroom/core/common";
import type { CoreServices } from "@strongroom/core/endpoint";
import { findMount, type Mount, resolveBelow } from "@strongroom/core/mounts";
import {
  type ConsumerReport,
  checkPath,
  LogicalError,
  type Pacer,
  REPORT_ROW,
  REPORTS_FOLDER,
  ReportPlace,
  type ReportState,
  refused,
  type SecretVersion,
  stateOfReport,
} from "@strongroom/logical";
import type { Transaction } from "@strongroom/storage";

type Services = Pick<CoreServices, "mounts" | "namespaces">;

const ROWS_PER_PAGE = 512;

/** A secret or a folder. */
export interface Consumed {
  readonly namespace: Namespace;
  readonly mount: Mount;
  /** The start of the paths that read the mount's secrets, below the mount. */
  readonly dataPrefix: string;
  readonly name: string;
  /** False if the name may be that of a folder. */
  readonly isSecret: boolean;
}

export interface FoundReport {
  readonly place: ReportPlace;
  readonly report: ConsumerReport;
  readonly state: ReportState;
}

/** Returns the secret that a read of `path` returns, if consumers can report it. The path may lead into a namespace. */
export function secretReadAt(services: Services, tx: Transaction, given: string): Consumed | undefined {
  const found = readAt(services, tx, given);
  return found?.isSecret ? found : undefined;
}

/** The same for the start of the paths of a folder's secrets, such as `secret/data/app/`. */
export function folderReadAt(services: Services, tx: Transaction, given: string): Consumed | undefined {
  const found = readAt(services, tx, given);
  return found?.isSecret === false && found.mount.backend.secretsIn ? found : undefined;
}

function readAt({ mounts, namespaces }: Services, tx: Transaction, given: string): Consumed | undefined {
  const { namespace, path } = namespaces.tree(tx, "read").resolve(namespaceOf(tx), given);
  if (!isOpen(namespace)) return undefined;
  const mount = findMount(mounts.all(tx, "read").of(namespace.id), path);
  const dataPrefix = mount && dataPrefixOf(mount);
  if (mount === undefined || dataPrefix === undefined) return undefined;
  const below = resolveBelow("", mount.backend, path.slice(mount.info.path.length)).path;
  const name = below.slice(dataPrefix.length);
  const segments = name.split("/");
  if (!below.startsWith(dataPrefix) || segments.slice(0, -1).includes("")) return undefined;
  return { namespace, mount, dataPrefix, name, isSecret: segments.at(-1) !== "" };
}

/**
 * Resolves a mount with the name of a secret or folder, such as `secret/app`. Without a trailing slash, the name is a
 * folder's only if no secret has it. Throws `LogicalError` if the mount has no consumers.
 */
export function consumedAt(services: Services, tx: Transaction, path: string, nowMs: number): Consumed {
  const mount = findMount(services.mounts.table(tx, "read"), path);
  if (mount === undefined)
    throw new LogicalError("unsupported_path", `there is no mount at ${JSON.stringify(path)}`, { subcode: "no_mount" });
  const dataPrefix = dataPrefixOf(mount);
  if (dataPrefix === undefined) throw refused(`consumers do not report the secrets of a ${mount.info.type} mount`);
  const written = path.slice(mount.info.path.length);
  checkPath(written);
  const name = resolveBelow("", mount.backend, dataPrefix + written).path.slice(dataPrefix.length);
  const folder = { namespace: namespaceOf(tx), mount, dataPrefix, name, isSecret: false };
  const isSecret = name !== "" && !name.endsWith("/") && currentVersionOf(services, tx, folder, nowMs) !== undefined;
  return { ...folder, isSecret };
}

/** The path as in commands. */
export function pathOf({ mount, name }: Consumed): string {
  return mount.info.path + name;
}

export function covers({ name, isSecret }: Consumed, secret: string): boolean {
  return secret === name || (!isSecret && secret.startsWith(name === "" || name.endsWith("/") ? name : `${name}/`));
}

export function currentVersionOf(
  { mounts }: Pick<Services, "mounts">,
  tx: Transaction,
  { namespace, mount, name }: Consumed,
  nowMs: number,
): SecretVersion | undefined {
  return inNamespace(tx, namespace, () => mount.backend.currentVersion?.(mounts.storage(tx, mount), name, nowMs));
}

export async function visitReports(
  { mounts }: Pick<Services, "mounts">,
  { tx, nowMs, pacer }: { readonly tx: Transaction; readonly nowMs: number; readonly pacer: Pacer },
  consumed: Consumed,
  visit: (found: FoundReport) => void,
): Promise<void> {
  const view = mounts.storage(tx, consumed.mount);
  for await (const page of folderPages(view, REPORTS_FOLDER + consumed.name, ROWS_PER_PAGE)) {
    for (const row of page) {
      const [place, report] = [ReportPlace.at(row.path), REPORT_ROW.decode(row.value())];
      const state = stateOfReport(report, nowMs);
      if (state !== undefined && covers(consumed, place.name)) visit({ place, report, state });
      await pacer.step();
    }
  }
}

/** Undefined for a mount whose secrets consumers cannot report. */
export function dataPrefixOf({ backend }: Mount): string | undefined {
  return backend.currentVersion && backend.watchable?.dataPrefix;
}
