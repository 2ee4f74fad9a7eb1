import { readBuild, VERSION } from "@strongroom/runtime";
import { type Command, defineCommand } from "../command.ts";
import { EXIT } from "../errors.ts";

export const version: Command = defineCommand({
  usage: "",
  description: "Prints the version and commit of this program, and the version of the Node that runs it.",
  flags: {},
  async run({ terminal }) {
    const { commit, date } = readBuild();
    terminal.out(`Strongroom v${VERSION} (Node ${process.versions.node}), commit ${commit} of ${date}\n`);
    return EXIT.ok;
  },
});
