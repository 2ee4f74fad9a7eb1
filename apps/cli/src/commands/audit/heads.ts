import { type AuditHeads, parseHeads } from "@strongroom/audit/auditor";
import { EXIT } from "../../errors.ts";
import type { Connection } from "../../http/connection.ts";
import { ServerApi } from "../../http/server-api.ts";
import { jsonText } from "../../output/json-text.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";

export const auditHeads: Command = defineApiCommand({
  description: `Prints the cluster's public keys and the latest heads of all audit streams as JSON. They contain no secret. With them, "audit verify -heads" checks audit files without a server.

Export the heads before you copy the files, and keep them where the nodes cannot write. The token needs "read" on sys/audit-heads.

  strongroom audit heads > heads.json`,
  async run(context, { readConnection }) {
    context.terminal.out(jsonText(context.terminal, await fetchHeads(readConnection())));
    return EXIT.ok;
  },
});

export async function fetchHeads(connection: Connection): Promise<AuditHeads> {
  const { json } = await new ServerApi(connection).call({ method: "GET", path: "sys/audit-heads" });
  return parseHeads(JSON.stringify(json?.data ?? {}));
}
