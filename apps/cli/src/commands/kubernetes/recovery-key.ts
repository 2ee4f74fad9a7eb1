import { type Command, defineCommand } from "../../command.ts";
import { EXIT } from "../../errors.ts";
import { EXIT_INCOMPLETE } from "../../output/verdict.ts";
import { handOverKeys } from "../../pods/own-files.ts";
import { openRelease, RELEASE_FLAGS } from "./release-flags.ts";

export const kubernetesRecoveryKey: Command = defineCommand({
  description: `Hands over the only recovery key of a release that has set itself up by an initialize block. It prints the key, and deletes its file in the pod once you confirm that you have it.

  strongroom kubernetes recovery-key -n secrets

It needs no token of Strongroom. The exit code is 3 if the file stays, or if a pod could not be looked into.`,
  flags: { ...RELEASE_FLAGS, yes: { kind: "switch", help: "Count the key as handed over once it is printed." } },
  async run(context, { flags }) {
    return (await handOverKeys(context.terminal, await openRelease(context, flags), flags)) ? EXIT.ok : EXIT_INCOMPLETE;
  },
});
