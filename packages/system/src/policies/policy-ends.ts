/** The job that removes expired policies and old histories, and the policies' part of `sys/expiring`. */
import { inNamespace } from "@strongroom/core/common";
import type { CoreServices, Endpoints } from "@strongroom/core/endpoint";
import { openNamespaces, type Source, type Survey } from "@strongroom/core/expiring";
import type { Transaction } from "@strongroom/storage";
import { END, ENDS_FOLDER, type HistoryServices, VersionedPolicy } from "./policy-history.ts";

type Services = Pick<CoreServices, "identities" | "namespaceKeys" | "namespaces">;

const ROWS_PER_PAGE = 256;
const MOST_ROWS = 100_000;

/** A policy has no effect from its expiry on, however late this job is. `onExpiry` removes what exists only for it. */
export function policyEndJobs(
  services: () => HistoryServices,
  onExpiry: (tx: Transaction, name: string) => Promise<void>,
): ReturnType<Endpoints["identityJobs"]>[number] {
  return {
    rows: ENDS_FOLDER,
    plan: (storage, id) => {
      const end = END.read(storage, ENDS_FOLDER + id);
      return end && { dueMs: end.dueMs };
    },
    isLocal: true,
    run: ({ store }, id) =>
      store.write(async (tx) => {
        const end = END.read(services().identities.rows.view(tx), ENDS_FOLDER + id);
        const nowMs = store.nowMs();
        if (end === undefined || end.dueMs > nowMs) return;
        const policy = new VersionedPolicy(services(), tx, end.name, nowMs);
        if (!end.expires) return policy.forget();
        await onExpiry(tx, end.name);
        policy.delete();
      }),
  };
}

export function expiringPolicySource(services: Services): Source {
  return {
    kinds: ["policy"],
    countEveryMs: 60_000,
    async search(survey) {
      const { tx } = survey;
      for (const { namespace, prefix } of openNamespaces(services, survey)) {
        const view = inNamespace(tx, namespace, () => services.identities.rows.view(tx));
        await addPolicies(survey, view, `${prefix}sys/policies/acl/`);
      }
    },
  };
}

async function addPolicies(survey: Survey, view: ReturnType<Services["identities"]["rows"]["view"]>, folder: string) {
  const { nowMs, untilMs, viewer } = survey;
  let after: Uint8Array | undefined;
  for (let count = 0; count < MOST_ROWS; count += ROWS_PER_PAGE) {
    const page = await view.walk(ENDS_FOLDER, { after, limit: ROWS_PER_PAGE });
    for (const { name, dueMs, expires } of page.map((row) => END.decode(row.value()))) {
      if (!expires || dueMs <= nowMs || dueMs > untilMs || !viewer.may("read", folder + name)) continue;
      survey.add({ kind: "policy", name: folder + name, timeMs: dueMs, detail: "its rules end, also those that deny" });
    }
    if (page.length < ROWS_PER_PAGE) return;
    after = page.at(-1)?.storageKey;
  }
  survey.warn(`Only ${MOST_ROWS} policies of a namespace were examined; others are missing.`);
}
