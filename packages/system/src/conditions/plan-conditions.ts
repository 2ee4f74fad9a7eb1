/** The differences between the members and the plan. A cluster without a plan has none. */
import { X509Certificate } from "node:crypto";
import { isIP } from "node:net";
import type { ConditionSource, CoreDependencies } from "@strongroom/core/endpoint";
import { memberName, readPlan } from "@strongroom/core/node";
import { type ConditionKind, defineCondition } from "@strongroom/runtime";

export const VOTERS_DIFFER: ConditionKind = defineCondition({
  name: "voters_differ",
  severity: "warning",
  scope: "cluster",
  summary: "The cluster does not have the planned number of voters.",
  remedy:
    'Join the missing nodes, as "Add a node" in docs/guides/operate/members.md says; fewer than three tolerate no failure. ' +
    "If the present number is right, run `strongroom write sys/plan voters=NUMBER`.",
});

export const RELEASES_DIFFER: ConditionKind = defineCondition({
  name: "releases_differ",
  severity: "warning",
  scope: "cluster",
  summary: "The members run different releases.",
  remedy: "Finish the upgrade: install the newest release on the other members, and restart and unseal one at a time.",
});

export const CERTIFICATE_NAME_MISSING: ConditionKind = defineCondition({
  name: "certificate_name_missing",
  severity: "warning",
  scope: "node",
  summary: "The node has no certificate for a name of the plan, so clients that use this name refuse it.",
  remedy:
    "Issue a certificate with SUBJECT for its tls_cert_file. A certificate of the cluster's own CA gets the name by itself " +
    "within seconds, unless the node keeps a CA of its own: then add it to tls_alt_names, and restart. " +
    "If no client uses the name, run `strongroom write sys/plan tls_names=NAMES` with the others.",
});

export function planConditions({ barrier, cluster, process, version }: CoreDependencies): ConditionSource {
  const releaseOf = process.survey?.("release", async () => version) ?? (async () => version);
  return {
    kinds: [VOTERS_DIFFER, RELEASES_DIFFER],
    async search({ tx, add, doubt }) {
      const plan = readPlan(tx, barrier);
      if (plan === undefined) return;
      const { members } = await cluster.status();
      const voters = members.filter(({ voter }) => voter).length;
      if (plan.voters > 0 && voters !== plan.voters) add(VOTERS_DIFFER, { name: `${voters} of ${plan.voters}` });
      const releases = await Promise.all(members.map(async ({ nodeId, online }) => online && releaseOf(nodeId)));
      const doDiffer = new Set(releases.filter(Boolean)).size > 1;
      for (const [i, name] of members.map(memberName).entries()) {
        if (!releases[i]) doubt(RELEASES_DIFFER, `${name} does not answer`);
        else if (doDiffer) add(RELEASES_DIFFER, { name: `${name} runs ${releases[i]}` });
      }
    },
    ofNode(tx, threads) {
      const certificates = threads.flatMap(({ certificatePems = [] }) => certificatePems);
      const missing = readPlan(tx, barrier)?.tlsNames.filter((name) => !certificates.some((pem) => covers(pem, name)));
      return [{ kind: CERTIFICATE_NAME_MISSING, subjects: missing?.map((name) => ({ name })) ?? [] }];
    },
  };
}

function covers(pem: string, host: string): boolean {
  const certificate = new X509Certificate(pem);
  return (isIP(host) ? certificate.checkIP(host) : certificate.checkHost(host, { subject: "never" })) !== undefined;
}
