import { parseVolumeValues } from "@strongroom/kubernetes/release";
import { type Command, defineCommand } from "../../command.ts";
import { EXIT } from "../../errors.ts";
import { carryOut } from "../../pods/plan.ts";
import { planVolumes } from "../../pods/volumes.ts";
import { PLAN_FLAGS, POD_FLAGS, unsealerOf, withPods } from "./release-flags.ts";

const AUDIT_ADVICE = `The audit devices have not changed. Unless one writes to the volume already, add it:

  strongroom audit enable -path=volume file file_path=/var/log/strongroom/audit.log
`;

export const kubernetesVolumes: Command = defineCommand({
  usage: "[options] VALUE...",
  description: `Changes the volumes of a release of the Helm chart while it serves, which Helm cannot do. Each VALUE is one of server.dataStorage or server.auditStorage, written as for Helm's --set.

  strongroom kubernetes volumes -n secrets server.dataStorage.size=20Gi
  strongroom kubernetes volumes -n secrets server.auditStorage.enabled=true

It enlarges one claim after the other, and replaces the StatefulSet without its pods. If the audit volume is added or removed, it restarts each pod while all others serve, and asks for key shares if they are needed. It deletes no claim. Another class, access mode or annotation applies only to new claims.

It needs no token of Strongroom, prints its plan first, and can be repeated. The release must get the same values.`,
  flags: {
    ...POD_FLAGS,
    ...PLAN_FLAGS,
    "keep-claims": { kind: "switch", help: "Enlarge no claim. Only new claims get the size." },
  },
  async run(context, { flags, positional }) {
    const values = parseVolumeValues(positional);
    return withPods(context, flags, async (cluster) => {
      const unsealer = unsealerOf(context, cluster);
      const options = {
        values,
        keepsClaims: flags["keep-claims"],
        unseal: (pod: string) => unsealer.one(pod),
        report: (sentence: string) => context.terminal.out(`${sentence}\n`),
      };
      if (!(await carryOut(context.terminal, await planVolumes(cluster, options), flags))) return EXIT.ok;
      context.terminal.out(`\nSet ${positional.join(" and ")} in the values of the release.\n`);
      if (values.audit.enabled === "true") context.terminal.out(AUDIT_ADVICE);
      return EXIT.ok;
    });
  },
});
