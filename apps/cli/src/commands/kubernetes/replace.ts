import { type Command, defineCommand } from "../../command.ts";
import { EXIT } from "../../errors.ts";
import { carryOut } from "../../pods/plan.ts";
import { planReplacement } from "../../pods/replace.ts";
import { LOGIN_FLAGS, PLAN_FLAGS, POD_FLAGS, withPods } from "./release-flags.ts";

export const kubernetesReplace: Command = defineCommand({
  usage: "[options] POD",
  description: `Replaces the node of one pod, whether it is dead, damaged or sound. Its member leaves the cluster, its data claim is deleted once the others hold the data, and the pod joins with a new volume, without key shares.

  strongroom kubernetes replace -n secrets -username=admin strongroom-1

It refuses if the others cannot do without the pod, or if the claim has the only recovery key. It prints its plan first, with what only this claim has, and can be repeated.`,
  flags: { ...POD_FLAGS, ...LOGIN_FLAGS, ...PLAN_FLAGS },
  run: (context, { flags, positional: [pod = ""] }) =>
    withPods(context, flags, async (cluster) => {
      await carryOut(context.terminal, await planReplacement(cluster, pod), flags);
      return EXIT.ok;
    }),
});
