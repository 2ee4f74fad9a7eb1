import { type Command, defineCommand } from "../../command.ts";
import { CONNECTION_FLAGS, connectionFrom } from "../../http/connection.ts";
import { ServerApi } from "../../http/server-api.ts";
import { FORMAT_FLAG } from "../../output/format.ts";
import { printKeys } from "../../output/output.ts";

export const policyList: Command = defineCommand({
  description: "Lists the names of policies.",
  flags: { ...CONNECTION_FLAGS, ...FORMAT_FLAG },
  async run(context, { flags, format }) {
    const api = new ServerApi(connectionFrom(context, flags));
    const body = (await api.call({ method: "LIST", path: "sys/policies/acl" })).json ?? {};
    return printKeys(context, format === "table" ? "raw" : format, body);
  },
});
