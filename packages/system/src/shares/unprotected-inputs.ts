/** Finds the folders without protection from which values reach the programs that use a protected one. */
import { folderPages } from "@strongroom/core/common";
import type { JsonMembers } from "@strongroom/core/request";
import { pathOfFolder, type SharedFolder, sectionsOf } from "@strongroom/core/shares";
import { REPORT_ROW, REPORTS_FOLDER, ReportPlace, stateOfReport } from "@strongroom/logical";
import type { CompiledAcl } from "@strongroom/policy";
import { present } from "@strongroom/runtime";
import { applicationOf, type Scope } from "./share-holders.ts";
import { foldersBelow } from "./share-list.ts";

const ROWS_PER_PAGE = 256;
const MOST_NAMED = 20;

/**
 * Looks at what running programs report, and at the shares of applications. `folders` has only those that `acl` may list, and
 * `hidden` counts the rest.
 */
export async function unprotectedInputs(
  scope: Scope,
  place: SharedFolder,
  { acl, nowMs }: { readonly acl: CompiledAcl; readonly nowMs: number },
): Promise<JsonMembers> {
  const { services, tx } = scope;
  const own = pathOfFolder(place);
  const found = new Map<string, SharedFolder>();
  for (const other of [...(await reportedWith(scope, place, nowMs)), ...(await sharedWith(scope, place))]) {
    const guarded = [...services.shares.factors(tx, other.mount).keys()];
    await tx.pacer.step(guarded.length);
    const path = pathOfFolder(other);
    if (!path.startsWith(own) && !guarded.some((folder) => other.folder.startsWith(folder))) found.set(path, other);
  }
  const mayList = (other: SharedFolder): boolean =>
    sectionsOf(other, "viewer").some(
      ({ hasNames, path }) => hasNames && acl.check({ path, operation: "list" }).outcome === "allowed",
    );
  const folders = [...found.values()].filter(mayList).map(pathOfFolder).sort().slice(0, MOST_NAMED);
  return { folders, hidden: found.size - folders.length };
}

/** Returns the folders of all secrets that a consumer of `place` reports. */
async function reportedWith(scope: Scope, place: SharedFolder, nowMs: number): Promise<readonly SharedFolder[]> {
  const consumers = new Set<string>();
  for await (const { consumer } of reportsIn(scope, place, nowMs)) consumers.add(consumer);
  const folders = new Map<string, SharedFolder>();
  for (const top of consumers.size === 0 ? [] : foldersBelow(scope, "")) {
    for await (const { consumer, name } of reportsIn(scope, top, nowMs)) {
      const other = { mount: top.mount, folder: name.slice(0, name.lastIndexOf("/") + 1) };
      if (consumers.has(consumer) && sectionsOf(other, "viewer").length > 0) folders.set(pathOfFolder(other), other);
    }
  }
  return [...folders.values()];
}

async function* reportsIn({ services, tx }: Scope, { mount, folder }: SharedFolder, nowMs: number) {
  const served = present(services.mounts.table(tx, "read").byUuid.get(mount.entry.uuid), "the mount was found");
  for await (const page of folderPages(services.mounts.storage(tx, served), REPORTS_FOLDER + folder, ROWS_PER_PAGE)) {
    for (const row of page) {
      const [{ name, identity }, report] = [ReportPlace.at(row.path), REPORT_ROW.decode(row.value())];
      const state = stateOfReport(report, nowMs);
      if (state === "live" || state === "silent")
        yield { name, consumer: JSON.stringify([identity, report.host, report.instance]) };
      await tx.pacer.step();
    }
  }
}

/** Returns the folders that are shared with an application which reads `place`. */
async function sharedWith(scope: Scope, place: SharedFolder): Promise<readonly SharedFolder[]> {
  const { services, tx } = scope;
  const folders: SharedFolder[] = [];
  for (const { holder } of await services.shares.reaching(tx, place)) {
    await tx.pacer.step();
    if (holder.kind !== "policy" || applicationOf(holder.id) === undefined) continue;
    for (const { mountUuid, folder } of services.shares.of(tx, holder)) {
      const mount = services.mounts.table(tx, "read").byUuid.get(mountUuid);
      if (mount !== undefined) folders.push({ mount, folder });
    }
  }
  return folders;
}
