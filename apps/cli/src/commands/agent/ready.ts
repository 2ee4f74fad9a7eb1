import { existsSync } from "node:fs";
import { type Command, defineCommand } from "../../command.ts";
import { EXIT, LocalError } from "../../errors.ts";

export const agentReady: Command = defineCommand({
  usage: "FILE",
  description: `Exits with 0 if the agent has written all its sinks and templates once, and otherwise with 1. FILE is the ready_file of the agent's configuration.

It is meant for the startup probe of a container that has no shell:

  strongroom agent ready /home/strongroom/ready`,
  flags: {},
  async run(_context, { positional: [path = ""] }) {
    if (!existsSync(path)) throw new LocalError(`The agent is not ready: it has not written ${path}.`);
    return EXIT.ok;
  },
});
