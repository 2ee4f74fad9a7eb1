/** Finds what a namespace still needs the old server for: the gaps that imports have stored, and those that follow from rows. */
import { GapRows, inNamespaceAsync, isBehindSeal, type Namespace, namespaceOf } from "@strongroom/core/common";
import type { MountInfo } from "@strongroom/logical";
import { BRIDGE, type Bridge, type ImportedObject, isOpen } from "@strongroom/logical/bridge";
import type { Transaction } from "@strongroom/storage";
import type { Services } from "./bridged-mounts.ts";
import { type Person, type Unenrolled, unenrolled } from "./unenrolled.ts";

/** Paths begin in the namespace. */
export interface Gap {
  readonly path: string;
  readonly reason: string;
  /** An open bridge serves its clients, so it does not hold up a cut-over. */
  readonly bridged: boolean;
  readonly sinceMs?: number;
}

export interface ImportedMount {
  readonly info: MountInfo;
  readonly bridge: Bridge | undefined;
  readonly objects: readonly ImportedObject[];
  /** The objects that depend on the old server. */
  readonly gaps: readonly Gap[];
}

export interface Dependence {
  /** The mounts that have a bridge or imported objects. */
  readonly mounts: readonly ImportedMount[];
  readonly unenrolled: readonly Unenrolled[];
  readonly gaps: readonly Gap[];
}

const OTHER_SOURCE = "it was imported from another server or mount than the bridge leads to";

/** Calls `visit` in the transaction's namespace and in each below it. Returns the paths of the sealed ones. */
export async function eachNamespace(
  { namespaces }: Pick<Services, "namespaces">,
  tx: Transaction,
  visit: (prefix: string, namespace: Namespace) => Promise<void>,
): Promise<readonly string[]> {
  const own = namespaceOf(tx);
  const sealed: string[] = [];
  for (const namespace of [own, ...namespaces.tree(tx, "read").descendants(own)]) {
    const prefix = namespace.path.slice(own.path.length);
    if (namespace.closing) continue;
    if (isBehindSeal(namespace)) sealed.push(prefix);
    else await inNamespaceAsync(tx, namespace, () => visit(prefix, namespace));
    await tx.pacer.step();
  }
  return sealed;
}

/** Returns the open bridges of the transaction's namespace, each after the path of its mount. */
export async function openBridges(
  { mounts }: Pick<Services, "mounts">,
  tx: Transaction,
  nowMs: number,
): Promise<[string, Bridge][]> {
  const open: [string, Bridge][] = [];
  for (const mount of mounts.table(tx, "read").byPath.values()) {
    const bridge = mount.backend.bridge && BRIDGE.read(mounts.storage(tx, mount));
    if (bridge && isOpen(bridge, nowMs)) open.push([mount.info.path, bridge]);
    await tx.pacer.step();
  }
  return open;
}

/** Reads every imported user and every entity of the transaction's namespace. */
export async function dependenceIn(services: Services, tx: Transaction, nowMs: number): Promise<Dependence> {
  const closed = new Set((await new GapRows(services.namespaceKeys, tx).all("closed")).map(({ path }) => path));
  const mounts: ImportedMount[] = [];
  const users: Person[] = [];
  for (const mount of services.mounts.table(tx, "read").byPath.values()) {
    const { info, backend } = mount;
    if (backend.bridge === undefined) continue;
    const storage = services.mounts.storage(tx, mount);
    const [bridge, objects] = [BRIDGE.read(storage), await backend.bridge.imported(storage)];
    if (bridge === undefined && objects.length === 0) continue;
    const gaps = objects
      .filter(({ path, dependence }) => dependence !== "" && !closed.has(info.path + path))
      .map((object) => gapOf(info, object, bridge, nowMs));
    mounts.push({ info, bridge, objects, gaps });
    for (const { aliasName: name } of objects) if (name !== undefined) users.push({ mount: info, name });
  }
  const people = (await unenrolled(services, tx, users)).filter(({ methodId }) => !closed.has(methodPath(methodId)));
  const enrolments = [...Map.groupBy(people, ({ methodId }) => methodId)].map(([id, { length }]) => ({
    path: methodPath(id),
    reason: `${length} ${length === 1 ? "person needs" : "people need"} its code to log in, without an enrolment here`,
    bridged: false,
  }));
  const gaps = [...(await storedGaps(services, tx)), ...mounts.flatMap((mount) => mount.gaps), ...enrolments];
  return { mounts, unenrolled: people, gaps };
}

/** Returns the open gaps that imports have stored, without those that their engine finds mended. */
export async function storedGaps({ mounts, namespaceKeys }: Services, tx: Transaction): Promise<readonly Gap[]> {
  const open = await new GapRows(namespaceKeys, tx).all("open");
  if (open.length === 0) return [];
  const judges = [...mounts.table(tx, "read").byPath.values()].filter(({ backend }) => backend.isMended !== undefined);
  const gaps: Gap[] = [];
  for (const { path, reason, sinceMs } of open) {
    const mount = judges.find(({ info }) => path.startsWith(info.path));
    const isMended = mount?.backend.isMended?.(mounts.storage(tx, mount), path.slice(mount.info.path.length));
    if (isMended !== true) gaps.push({ path, reason, sinceMs, bridged: false });
    await tx.pacer.step();
  }
  return gaps;
}

function gapOf(info: MountInfo, object: ImportedObject, bridge: Bridge | undefined, nowMs: number): Gap {
  const isOther = bridge !== undefined && bridge.source !== object.source;
  return {
    path: info.path + object.path,
    reason: isOther ? OTHER_SOURCE : object.dependence,
    bridged: bridge !== undefined && isOpen(bridge, nowMs) && !isOther && object.failsHere !== true,
  };
}

function methodPath(id: string): string {
  return `identity/mfa/method/totp/${id}`;
}
