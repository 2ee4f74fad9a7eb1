/** Finds the mounts whose engines list entries themselves, and the secrets that reach their mount's maximum age. */
import type { BarrierView } from "@strongroom/barrier";
import type { AgeSurvey, BackendFactory } from "@strongroom/logical";
import { inNamespace, isBehindSeal } from "../common/namespace.ts";
import type { Mounts } from "../mounts/mounts.ts";
import type { NamespaceKeys } from "../namespaces/namespace-keys.ts";
import type { NamespaceStore } from "../namespaces/namespace-store.ts";
import { pathTo, type Source, type Survey } from "./entry.ts";

export interface MountSourceParts {
  readonly mounts: Mounts;
  readonly namespaces: NamespaceStore;
  readonly namespaceKeys: NamespaceKeys;
}

export async function* reachedMounts(
  { mounts, namespaces, namespaceKeys }: MountSourceParts,
  survey: Survey,
  hook: "authorities" | "agedSecrets",
): AsyncGenerator<{ factory: BackendFactory; storage: BarrierView; at: (path: string) => string }> {
  const [tree, all] = [namespaces.tree(survey.tx, "read"), mounts.all(survey.tx, "read")];
  for (const entry of all.entries.parts.flatMap(({ state }) => state.mounts)) {
    const factory = mounts.factoryOf(entry);
    if (factory?.[hook] === undefined) continue;
    const namespace = tree.ownerOf(entry);
    const prefix = pathTo(survey, namespace);
    if (!namespace || isBehindSeal(namespace) || !namespaceKeys.isOpen(namespace)) continue;
    const mount = prefix !== undefined && survey.viewer.reaches(prefix + entry.path) && all.enabled(entry.uuid);
    if (!mount) continue;
    const storage = inNamespace(survey.tx, namespace, () => mounts.storage(survey.tx, mount));
    yield { factory, storage, at: (path) => `${prefix}${entry.path}${path}` };
    await survey.tx.pacer.step();
  }
}

export function ageSource(parts: MountSourceParts): Source {
  const search: Source["search"] = async (survey) => {
    for await (const { factory, storage, at } of reachedMounts(parts, survey, "agedSecrets")) {
      const add: AgeSurvey["add"] = ({ paths, dueMs: timeMs, detail }) =>
        paths.some((path) => survey.viewer.may("read", at(path))) &&
        survey.add({ kind: "old_secret", name: at(paths[0]), timeMs, detail });
      const isComplete = await factory.agedSecrets?.({ ...survey, storage, add });
      if (!isComplete) survey.warn(`The mount ${at("")} has too many secrets to examine the age of all.`);
    }
  };
  return { kinds: ["old_secret"], countEveryMs: 60_000, search };
}
