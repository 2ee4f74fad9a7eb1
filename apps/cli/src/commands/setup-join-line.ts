import { EXIT } from "../errors.ts";
import { warnOfFile } from "../setup/hand-over.ts";
import { createJoinLine, JOIN_TTL_FLAG } from "../setup/join-line.ts";
import { type Command, defineApiCommand } from "./common/api-command.ts";

export const setupJoinLine: Command = defineApiCommand({
  description: `Prints a line with which \`strongroom setup -join\` admits and unseals one more node. Guard it like the key shares. The token needs sudo. If a key service unseals the cluster, the new machine is asked for its settings.

  strongroom setup join-line`,
  flags: JOIN_TTL_FLAG,
  async run(context, { flags, connect }) {
    const api = connect({ namespace: undefined });
    const { json = {} } = await api.call({ method: "GET", path: "sys/seal-status", preflight: true });
    const seal = json["recovery_seal"] === true ? { type: String(json["type"]), settings: {} } : undefined;
    const { line, expiration } = await createJoinLine(api, { ttl: flags["join-ttl"], seal });
    warnOfFile(context.terminal, "a join line");
    context.terminal.out(`${line}\n`);
    context.terminal.error(`The line is valid until ${expiration}.\n`);
    return EXIT.ok;
  },
});
