import { type Command, defineCommand } from "../../command.ts";
import { CONNECTION_FLAGS, connectionFrom } from "../../http/connection.ts";
import { ServerApi } from "../../http/server-api.ts";
import { FORMAT_FLAG } from "../../output/format.ts";
import { listNotFound } from "../../output/not-found.ts";
import { printDetailedKeys, printKeys } from "../../output/output.ts";

export const namespaceList: Command = listCommand("list", "Lists the children of the namespace of -namespace.");

export const namespaceScan: Command = listCommand("scan", "Lists all descendants of the namespace of -namespace.");

function listCommand(operation: "list" | "scan", description: string): Command {
  return defineCommand({
    description,
    flags: { ...CONNECTION_FLAGS, ...FORMAT_FLAG, detailed: { kind: "switch", help: "Show IDs, metadata and locks." } },
    async run(context, { flags, format }) {
      const api = new ServerApi(connectionFrom(context, flags));
      const path = "sys/namespaces";
      const request =
        operation === "list"
          ? ({ method: "LIST", path } as const)
          : ({ method: "GET", path, query: { scan: "true" } } as const);
      const response = await api.call(request, [404]);
      if (response.status === 404) return listNotFound(context, format, path, response);
      return (flags.detailed ? printDetailedKeys : printKeys)(context, format, response.json ?? {});
    },
  });
}
