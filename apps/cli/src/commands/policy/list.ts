import { FORMAT_FLAG } from "../../output/format.ts";
import { printKeys } from "../../output/output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";

export const policyList: Command = defineApiCommand({
  description: "Lists the names of policies.",
  flags: FORMAT_FLAG,
  async run(context, { connect, format }) {
    const body = (await connect().call({ method: "LIST", path: "sys/policies/acl" })).json ?? {};
    return printKeys(context, format === "table" ? "raw" : format, body);
  },
});
