import { type Command, defineCommand } from "../../command.ts";
import { EXIT, LocalError } from "../../errors.ts";
import { carryOut } from "../../pods/plan.ts";
import { planScale } from "../../pods/scale.ts";
import { LOGIN_FLAGS, PLAN_FLAGS, POD_FLAGS, withPods } from "./release-flags.ts";

export const kubernetesScale: Command = defineCommand({
  usage: "[options] NUMBER",
  description: `Grows or shrinks the cluster of a release of the Helm chart while it serves. New pods join and are unsealed, without key shares. The last pods leave the cluster, and their data claims are deleted once the others hold the data.

  strongroom kubernetes scale -n secrets -username=admin 5

It prints its plan first, and can be repeated. Afterwards set server.ha.replicas to the same number in your values.`,
  flags: { ...POD_FLAGS, ...LOGIN_FLAGS, ...PLAN_FLAGS },
  async run(context, { flags, positional: [given = ""] }) {
    if (!/^[1-9]\d?$/.test(given))
      throw new LocalError("Give a number of pods from 1 to 99. To stop all pods, set server.ha.replicas=0.");
    return withPods(context, flags, async (cluster) => {
      const replicas = Number(given);
      const plan = await planScale(cluster, replicas);
      if (!(await carryOut(context.terminal, plan, flags))) return EXIT.ok;
      await cluster.release.fitBudget(replicas);
      await plan.finish?.();
      context.terminal.out(`\nSet server.ha.replicas=${replicas} in the values of the release.\n`);
      return EXIT.ok;
    });
  },
});
