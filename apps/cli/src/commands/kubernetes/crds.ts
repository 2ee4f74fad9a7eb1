import { type Command, defineCommand } from "../../command.ts";
import { EXIT, LocalError } from "../../errors.ts";
import { ACCESS_FLAGS } from "./common-flags.ts";

export const kubernetesCrds: Command = defineCommand({
  description: `Prints the CustomResourceDefinitions of the kinds that the controller serves, in YAML. Those of external-secrets and Sealed Secrets work too, and must not be replaced. To install or update ours and keep theirs:

  strongroom kubernetes crds -installable |
    kubectl apply --server-side --force-conflicts -f -

Never delete a definition: that deletes all its objects, and their Secrets.`,
  flags: {
    installable: {
      kind: "switch",
      help: "Read the cluster, and leave out each definition that it has from another tool.",
    },
    ...ACCESS_FLAGS,
  },
  async run(context, { flags }) {
    const { terminal } = context;
    const { default: yaml } = await import("yaml");
    let definitions: readonly object[];
    if (flags.installable) {
      const { installableDefinitions } = await import("@strongroom/kubernetes/takeover");
      const { readOnlyApi } = await import("./operator-access.ts");
      const { installable, foreign } = await installableDefinitions(await readOnlyApi(context, flags));
      for (const name of foreign) terminal.error(`Left out ${name}, which the cluster has from another tool.\n`);
      definitions = installable;
    } else {
      if (flags.kubeconfig ?? flags.context) throw new LocalError("-kubeconfig and -context need -installable.");
      definitions = (await import("@strongroom/kubernetes/controller")).customResourceDefinitions();
    }
    for (const definition of definitions) {
      terminal.out(`---\n${yaml.stringify(definition, { aliasDuplicateObjects: false, lineWidth: 0 })}`);
    }
    return EXIT.ok;
  },
});
