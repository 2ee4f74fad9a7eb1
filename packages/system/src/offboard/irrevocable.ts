/** The credentials that a client has got, and that other systems accept until they expire. No step can end them. */
import { inNamespace, inNamespaceAsync, isBehindSeal, isOpen, type Namespace } from "@strongroom/core/common";
import { refsOf } from "@strongroom/core/lease";
import type { Mount } from "@strongroom/core/mounts";
import { formatTimestamp, type IrrevocableCredential, type IrrevocableHooks } from "@strongroom/logical";
import { type Client, isCreatorOf } from "../access/client.ts";
import type { Review } from "../access/review.ts";
import { credentialsOfOthers } from "./issued-credentials.ts";
import type { Offboarding } from "./offboarding.ts";

interface Held extends IrrevocableCredential {
  readonly hooks: IrrevocableHooks;
  /** The path of its mount, from the request's namespace. */
  readonly mountPath: string;
  /** False if it was issued after a login with a secret ID that the client has made. */
  readonly isOwn: boolean;
}

/** Lists each credential, and adds one problem for each role. */
export async function reportIrrevocable(run: Offboarding, client: Client): Promise<void> {
  const { report } = run;
  const found = await run.review((review) => irrevocableOf(run, review, client));
  // The logins with an adopted secret ID are an application's.
  const adopted = found.every(({ isOwn }) => isOwn) ? new Set() : await credentialsOfOthers(run, client);
  const held = found.filter(({ isOwn, origin }) => isOwn || !adopted.has(origin?.credential ?? ""));
  for (const [role, some] of Map.groupBy(held, ({ mountPath, rolePath }) => mountPath + rolePath)) {
    for (const { hooks, mountPath, path, endMs } of some)
      report.grant({
        kind: hooks.noun,
        name: mountPath + path,
        state: "live",
        detail: `until ${formatTimestamp(endMs)}`,
      });
    const { hooks, mountPath, path, id, endMs } = some.reduce((a, b) => (b.endMs > a.endMs ? b : a));
    const which = some.length === 1 ? "" : `, the last of ${some.length}`;
    report.problems.add(
      `the ${hooks.noun} of ${role} with the ${hooks.idNoun} ${id} is valid until ${formatTimestamp(endMs)}${which}: ` +
        `wait, or ${hooks.remedy} and write path=${mountPath}${path} to sys/expiring/dismiss`,
    );
  }
}

/** Returns false if `given` is not the path of such a credential. */
export function dismissIrrevocable(
  { services, tx }: Pick<Review, "services" | "tx">,
  within: Namespace,
  given: string,
): boolean {
  const { mounts, namespaces } = services;
  const { namespace, path } = namespaces.tree(tx, "read").resolve(within, given);
  if (!isOpen(namespace)) return false;
  const all = mounts.all(tx, "read");
  return refsOf(all.of(namespace.id), path).some((ref) => {
    const mount = all.enabled(ref.mountUuid);
    const hooks = mount?.backend.irrevocable;
    if (mount === undefined || hooks === undefined) return false;
    mounts.guard(tx, ref.mountUuid);
    return inNamespace(tx, namespace, () => hooks.dismiss(mounts.storage(tx, mount), ref.path));
  });
}

/** Leaves out sealed namespaces, which the holdings report. */
async function irrevocableOf({ within, report }: Offboarding, review: Review, client: Client): Promise<Held[]> {
  const { services, tx, nowMs } = review;
  const found: Held[] = [];
  const search = async (namespace: Namespace, mount: Mount, hooks: IrrevocableHooks): Promise<void> => {
    const mountPath = report.pathOf(namespace, mount.entry.path);
    for await (const each of hooks.list(services.mounts.storage(tx, mount), nowMs)) {
      const isOwn = isCreatorOf(services, client, each.origin?.creator, namespace.id);
      if (isOwn || isCreatorOf(services, client, each.origin?.credentialOwner, namespace.id))
        found.push({ ...each, hooks, mountPath, isOwn });
    }
  };
  for (const namespace of [within, ...services.namespaces.tree(tx, "read").descendants(within)]) {
    if (namespace.closing || isBehindSeal(namespace)) continue;
    const table = services.mounts.all(tx, "read").of(namespace.id);
    for (const uuid of table.uuids) {
      const mount = table.byUuid.get(uuid);
      const hooks = mount?.backend.irrevocable;
      if (mount === undefined || hooks === undefined || !services.mounts.isEnabled(tx, uuid)) continue;
      await inNamespaceAsync(tx, namespace, () => search(namespace, mount, hooks));
    }
    await tx.pacer.step();
  }
  return found;
}
