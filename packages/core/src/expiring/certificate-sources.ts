/** Finds the certificates that expire: those of the CAs in mounts, and those of the members' listeners. */
import type { BackendFactory } from "@strongroom/logical";
import { inNamespace, isBehindSeal, ROOT_NAMESPACE } from "../common/namespace.ts";
import type { Mounts } from "../mounts/mounts.ts";
import type { NamespaceKeys } from "../namespaces/namespace-keys.ts";
import type { NamespaceStore } from "../namespaces/namespace-store.ts";
import type { ProcessView } from "../node/process-view.ts";
import { pathTo, type Source } from "./entry.ts";

export interface AuthorityParts {
  readonly backends: readonly BackendFactory[];
  readonly mounts: Mounts;
  readonly namespaces: NamespaceStore;
  readonly namespaceKeys: NamespaceKeys;
}

export function authoritySource({ backends, mounts, namespaces, namespaceKeys }: AuthorityParts): Source {
  const factories = new Map(backends.filter((each) => each.authorities !== undefined).map((each) => [each.type, each]));
  return {
    kinds: ["ca"],
    countEveryMs: 60_000,
    async search(survey) {
      const { tx, viewer, nowMs, untilMs } = survey;
      const [tree, all] = [namespaces.tree(tx, "read"), mounts.all(tx, "read")];
      for (const entry of all.entries.parts.flatMap(({ state }) => state.mounts)) {
        const factory = factories.get(entry.type);
        const namespace = factory && tree.ownerOf(entry);
        const prefix = pathTo(survey, namespace);
        if (namespace === undefined || isBehindSeal(namespace) || !namespaceKeys.isOpen(namespace)) continue;
        const mount = prefix !== undefined && viewer.reaches(prefix + entry.path) && all.enabled(entry.uuid);
        if (!mount) continue;
        const storage = inNamespace(tx, namespace, () => mounts.storage(tx, mount));
        const at = (path: string): string => `${prefix}${entry.path}${path}`;
        for (const { paths, name, notAfterMs } of (await factory?.authorities?.(storage, nowMs)) ?? []) {
          if (notAfterMs > untilMs || !paths.some((path) => viewer.may("read", at(path)))) continue;
          survey.add({ kind: "ca", name: at(paths[0]), timeMs: notAfterMs, detail: name });
        }
      }
    },
  };
}

/** The metrics of each node have the same times, so a token that may read those sees the listeners. */
export function listenerSource(process: ProcessView): Source {
  return {
    kinds: ["listener_certificate"],
    countEveryMs: 60_000,
    async search(survey) {
      if (survey.namespace.id !== ROOT_NAMESPACE.id || !survey.viewer.may("read", "sys/metrics")) return;
      for (const { member, certificates } of (await process.listenerCertificates?.()) ?? []) {
        if (certificates === undefined) survey.warn(`The member ${member} has not reported its certificates.`);
        for (const { listener, notAfterMs: timeMs } of certificates ?? []) {
          if (timeMs > survey.untilMs) continue;
          survey.add({ kind: "listener_certificate", name: listener, timeMs, detail: `member ${member}` });
        }
      }
    },
  };
}
