/** `sys/expiring/mark/PATH`: makes one secret due, as an offboarding does. A rule can grant that for a single folder. */
import { defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { deniedByPolicy } from "@strongroom/core/request";
import { invalidField, refused } from "@strongroom/logical";
import { knownSecrets } from "./known-secrets.ts";
import { Offboarding } from "./offboarding.ts";
import { markDue } from "./replace-secrets.ts";

const VERSIONS_MAX = 1000;

export function markPath(services: Offboarding["services"]): SystemPath {
  return defineSystemPath({
    pattern: "expiring/mark/*path",
    effect: "setting",
    access: "policy",
    mountedPath: "path",
    run: "effect",
    idempotent: true,
    fields: {
      path: { type: "string", description: "The path that reads the secret, such as secret/data/db.", default: "" },
      versions: { type: "comma-int-slice", description: "The versions that were read (default: the current one)." },
    },
    operations: {
      update: {
        summary: "Mark a secret as due while it has a value of these versions.",
        async handler(context, fields) {
          const run = new Offboarding(services, context, fields.schemas);
          const [path, versions] = [fields.get("path"), fields.get("versions") ?? [0]];
          if (versions.length > VERSIONS_MAX) throw invalidField(`versions has more than ${VERSIONS_MAX} items`);
          const known = await run.review((review) => {
            // The response tells whether two versions have a value in common.
            const decision = services.policies
              .aclOf(review.tx, context.token, "read")
              .check({ path, operation: "read" });
            if (!context.sudo && decision.outcome !== "allowed") throw deniedByPolicy();
            const reads = versions.map((version) => ({ path, version, logTimeMs: review.nowMs, isWebhook: false }));
            return knownSecrets(review, run.within, { reads, holdings: { standing: [], ownerless: [] } });
          });
          const due = known.filter((secret) => context.sudo || secret.path === path);
          if (known.length === 0 && fields.get("versions") === undefined)
            throw refused(
              `no secret is at ${JSON.stringify(path)}: give the path that reads it, such as secret/data/db`,
            );
          await markDue(run, due);
          return { kind: "data", data: { due: due.map((secret) => secret.path) } };
        },
      },
    },
    synopsis: "Mark a secret whose value a former reader knows.",
    description:
      "The token needs read on the secret, or sudo on this path. Its followers are marked too, and with sudo its sources.",
  });
}
