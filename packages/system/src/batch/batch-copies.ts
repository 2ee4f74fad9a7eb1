/** Stores that a batch of writes has copied secrets by hand, as the console does where `copy/` cannot be used. */
import { inNamespace } from "@strongroom/core/common";
import type { CoreServices, SystemBackend, SystemContext } from "@strongroom/core/endpoint";
import { recordMove } from "@strongroom/core/history";
import { invalid, type MoveEnd } from "@strongroom/logical";
import { type Consumed, currentVersionOf } from "../consumers/reports.ts";
import { TokenSecrets } from "../consumers/token-secrets.ts";

export type CopyServices = Pick<CoreServices, "identities" | "mounts" | "namespaces" | "policies">;

interface Copy {
  readonly from: string;
  readonly to: string;
  readonly paths: readonly string[];
}

/**
 * Returns the function that stores the copy after the writes. A client's word is never taken for a move, which would hide the
 * readers of the source. Throws `LogicalError`.
 */
export async function plannedCopy(
  services: CopyServices,
  systems: readonly SystemBackend[],
  context: SystemContext,
  { from, to, paths }: Copy,
): Promise<() => void> {
  const { transaction: tx, nowMs, pacer } = context;
  const isFolder = to.endsWith("/");
  if (from === "" || from.endsWith("/") !== isFolder)
    throw invalid("copied_from and copied_to must be two secrets, or two folders that end in a slash");
  const secrets = new TokenSecrets(services, systems, context);
  const names: string[] = [];
  let ends: (Record<"from" | "to", MoveEnd> & Pick<Consumed, "namespace">) | undefined;
  for (const path of paths) {
    await pacer.step();
    const name = path.slice(to.length);
    if (!path.startsWith(to) || (name !== "" && !isFolder)) throw invalid("each write must lie at or below copied_to");
    const [source, target] = [secrets.readable(from + name), secrets.find(path)];
    if (!source?.name.endsWith(name) || !target?.name.endsWith(name) || source.namespace.id !== target.namespace.id)
      throw invalid("copied_from must name secrets that the token may read, in the namespace of the writes");
    if (currentVersionOf(services, tx, target, nowMs) !== undefined) continue;
    names.push(name);
    ends = { from: endOf(source, name), to: endOf(target, name), namespace: target.namespace };
  }
  return () => {
    if (ends === undefined) return;
    const { namespace, ...move } = ends;
    inNamespace(tx, namespace, () => recordMove(services.identities.rows, tx, { kind: "copy", ...move, names }, nowMs));
  };
}

function endOf({ mount: { info }, dataPrefix, name }: Consumed, rest: string): MoveEnd {
  return { mountPath: info.path, mountUuid: info.uuid, path: dataPrefix + name.slice(0, name.length - rest.length) };
}
