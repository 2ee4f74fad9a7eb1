import { readInputText, readText } from "../../input/text-input.ts";
import { printDone, printWarnings } from "../../output/output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";
import { EXPIRY_FLAGS } from "./versions.ts";

export const policyWrite: Command = defineApiCommand({
  usage: "[options] NAME (FILE | -)",
  description: `Writes a policy from a file or from standard input. It replaces an existing policy of that name, and all tokens follow it at once. The expiry and -cas-required are replaced too.

  strongroom policy write app app.hcl
  strongroom policy write -ttl=8h incident incident.hcl`,
  flags: {
    cas: { kind: "integer", help: "Write only if the policy has this version; -1: only if it does not exist." },
    "cas-required": { kind: "switch", help: "Require -cas for this write and the next." },
    ...EXPIRY_FLAGS,
  },
  async run(context, { connect, flags, format, positional }) {
    const [name = "", file = ""] = positional;
    const policy = file === "-" ? await readInputText(context, "the policy") : readText(file, "the policy");
    const api = connect();
    const { cas, ttl, expiration } = flags;
    const body = { policy, cas, ttl, expiration, cas_required: flags["cas-required"] || undefined };
    printWarnings(context, await api.put(`sys/policies/acl/${name}`, body));
    return printDone(context, format, `Success! Uploaded policy: ${name}`);
  },
});
