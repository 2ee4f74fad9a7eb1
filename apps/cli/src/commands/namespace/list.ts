import { FORMAT_FLAG } from "../../output/format.ts";
import { listNotFound } from "../../output/not-found.ts";
import { printDetailedKeys, printKeys } from "../../output/output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";

export const namespaceList: Command = listCommand("list", "Lists the children of the namespace of -namespace.");

export const namespaceScan: Command = listCommand("scan", "Lists all descendants of the namespace of -namespace.");

function listCommand(operation: "list" | "scan", description: string): Command {
  return defineApiCommand({
    description,
    flags: { ...FORMAT_FLAG, detailed: { kind: "switch", help: "Show IDs, metadata and locks." } },
    async run(context, { connect, flags, format }) {
      const api = connect();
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
