/** The credentials that a client has got, and that other systems accept until they expire. No step can end them. */
import { inNamespace, inNamespaceAsync, isBehindSeal, isOpen, type Namespace } from "@strongroom/core/common";
import type { Mount } from "@strongroom/core/mounts";
import { formatTimestamp, type IrrevocableCredential, type IrrevocableHooks } from "@strongroom/logical";
import { type Client, isCreatorOf } from "../access/client.ts";
import type { Review } from "../access/review.ts";
import { credentialsOfOthers } from "./issued-credentials.ts";
import type { Offboarding } from "./offboarding.ts";

type Scope = Pick<Review, "services" | "tx">;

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
export async function dismissIrrevocable(scope: Scope, within: Namespace, given: string): Promise<boolean> {
  const { services, tx } = scope;
  const all = await services.trashedPlaces.namespaces(tx, within);
  // The list only finds the mounts, and each is guarded.
  services.dependencies.barrier.answeredList(tx);
  for (const namespace of all.filter((each) => isOpen(each) && (within.path + given).startsWith(each.path))) {
    const path = (within.path + given).slice(namespace.path.length);
    for (const { mount, hooks } of issuersIn(scope, namespace)) {
      const dismiss = (start: string): boolean =>
        inNamespace(tx, namespace, () => hooks.dismiss(services.mounts.storage(tx, mount), path.slice(start.length)));
      if ([mount.entry.path, ...mount.entry.formerPaths].some((start) => path.startsWith(start) && dismiss(start)))
        return true;
    }
  }
  return false;
}

/** Includes the mounts in the trash, since other systems still trust their keys. */
function issuersIn({ services, tx }: Scope, namespace: Namespace): { mount: Mount; hooks: IrrevocableHooks }[] {
  const table = services.mounts.all(tx, "read").of(namespace.id);
  const enabled = [...table.uuids].flatMap((uuid) => table.byUuid.get(uuid) ?? []);
  return [...enabled, ...services.trashedPlaces.mounts(tx, namespace)].flatMap((mount) =>
    mount.backend.irrevocable ? { mount, hooks: mount.backend.irrevocable } : [],
  );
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
  for (const namespace of await services.trashedPlaces.namespaces(tx, within)) {
    if (isBehindSeal(namespace)) continue;
    for (const { mount, hooks } of issuersIn(review, namespace))
      await inNamespaceAsync(tx, namespace, () => search(namespace, mount, hooks));
    await tx.pacer.step();
  }
  return found;
}
