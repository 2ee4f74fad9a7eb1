import { requirePermissions } from "@strongroom/kubernetes/release";
import { type Command, defineCommand } from "../../command.ts";
import { LocalError } from "../../errors.ts";
import { tokenInUse } from "../../http/token-file.ts";
import { table } from "../../output/output.ts";
import { Steps } from "../../output/steps.ts";
import { earlierClusterText, releaseHost, setupPhaseOf } from "../../pods/release-host.ts";
import type { SetupPlan } from "../../setup/plan.ts";
import { setUpCluster } from "../../setup/set-up-cluster.ts";
import { amendSetup } from "../common/setup-again.ts";
import { askSetupPlan, givenFlags, isOfBackups, SETUP_FLAGS, setupPlanRows } from "../common/setup-flags.ts";
import { POD_FLAGS, withPods } from "./release-flags.ts";

// As in kubectl, -n is the namespace here.
const { n: _, t: __, ...FLAGS } = SETUP_FLAGS;
const FORWARDED = "https://127.0.0.1:8200";

export const kubernetesInit: Command = defineCommand({
  description: `Sets up the cluster of a new release of the Helm chart, from your own machine. It hands over the key shares, lets all pods join, and adds a KV mount, audit, scheduled backups and an administrator. No root token is left, and no token or share is stored in a pod.

  strongroom kubernetes init -n secrets
  strongroom kubernetes init -n secrets -pgp-keys=ana.asc,bo.asc,cy.asc

Audit records go to the volume of server.auditStorage, or else to the pods' logs. Backups go to the bucket of server.backups, to the claim of server.backupStorage, or else to the pods' own volumes.

A second run resumes. It never begins anew on a release that has had a cluster, or whose bucket has backups. The exit code is 3 if a critical condition is open at the end.`,
  flags: {
    ...POD_FLAGS,
    ...FLAGS,
    "public-address": {
      kind: "string",
      value: "URL",
      help: "The address at which people reach the cluster, for -admin-invitation.",
      default: FORWARDED,
    },
  },
  async run(context, { flags }) {
    const { terminal } = context;
    const publicAddress = URL.parse(flags["public-address"] ?? FORWARDED);
    if (publicAddress === null || !/^https?:$/.test(publicAddress.protocol))
      throw new LocalError("-public-address needs a URL such as https://strongroom.example.com.");
    return withPods(context, flags, async (cluster) => {
      const { release } = cluster;
      const options = { publicAddress, token: tokenInUse(context.environment), memberUnseal: flags["member-unseal"] };
      const setupFlags = { ...flags, n: undefined, t: undefined };
      const hasConfiguredBackups = /^backups \{/m.test((await release.podConfig()) ?? "");
      const [stray] = hasConfiguredBackups ? givenFlags(setupFlags).filter(isOfBackups) : [];
      if (stray !== undefined)
        throw new LocalError(`The value server.backups schedules this release's backups. Leave -${stray} out.`);
      const askPlan = async (): Promise<SetupPlan> => {
        await requirePermissions(release);
        const audit = release.folderOf("audit");
        const defaults = {
          auditFile: audit === undefined ? "stdout" : `${audit}/audit.log`,
          backups: release.folderOf("backups") ?? "/var/lib/strongroom/backups",
          hasConfiguredBackups,
          hasShares: (await setupPhaseOf(release)) === "handed-over",
        };
        const plan = await askSetupPlan(context, setupFlags, defaults);
        terminal.out(`${table(["Setting", "Value"], setupPlanRows(plan, defaults))}\n`);
        return plan;
      };
      const host = releaseHost(cluster, { ...options, steps: new Steps(terminal) });
      return setUpCluster(terminal, host, {
        askPlan,
        async amend(connection) {
          terminal.out(await earlierClusterText(cluster));
          return amendSetup(context, setupFlags, connection);
        },
      });
    });
  },
});
