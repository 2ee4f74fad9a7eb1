import { type Command, defineCommand } from "../command.ts";
import { EXIT } from "../errors.ts";
import { CONNECTION_FLAGS, connectionFrom } from "../http/connection.ts";
import { ServerApi } from "../http/server-api.ts";
import { warnOfFile } from "../setup/hand-over.ts";
import { createJoinLine, JOIN_TTL_FLAG } from "../setup/join-line.ts";

export const setupJoinLine: Command = defineCommand({
  description: `Prints a line with which \`strongroom setup -join\` admits and unseals one more node. Guard it like the key shares. The token needs sudo. If a key service unseals the cluster, the new machine is asked for its settings.

  strongroom setup join-line`,
  flags: { ...CONNECTION_FLAGS, ...JOIN_TTL_FLAG },
  async run(context, { flags }) {
    const api = new ServerApi({ ...connectionFrom(context, flags), namespace: undefined });
    const { json = {} } = await api.call({ method: "GET", path: "sys/seal-status", preflight: true });
    const seal = json["recovery_seal"] === true ? { type: String(json["type"]), settings: {} } : undefined;
    const { line, expiration } = await createJoinLine(api, { ttl: flags["join-ttl"], seal });
    warnOfFile(context.terminal, "a join line");
    context.terminal.out(`${line}\n`);
    context.terminal.error(`The line is valid until ${expiration}.\n`);
    return EXIT.ok;
  },
});
