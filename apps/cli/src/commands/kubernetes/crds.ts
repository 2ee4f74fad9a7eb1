import { type Command, defineCommand } from "../../command.ts";
import { EXIT } from "../../errors.ts";

export const kubernetesCrds: Command = defineCommand({
  usage: "",
  description: `Prints the CustomResourceDefinitions of the kinds that the controller serves, in YAML. Definitions that external-secrets has installed work too: keep those.

  strongroom kubernetes crds | kubectl apply --server-side -f -`,
  flags: {},
  positional: { min: 0, max: 0 },
  async run({ terminal }) {
    const { customResourceDefinitions } = await import("@strongroom/kubernetes/controller");
    const { default: yaml } = await import("yaml");
    for (const definition of customResourceDefinitions()) {
      terminal.out(`---\n${yaml.stringify(definition, { aliasDuplicateObjects: false, lineWidth: 0 })}`);
    }
    return EXIT.ok;
  },
});
