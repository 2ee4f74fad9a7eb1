import { EXIT, RemoteError } from "../../errors.ts";
import type { ServerApi } from "../../http/server-api.ts";
import { FORMAT_FLAG } from "../../output/format.ts";
import { display, print } from "../../output/output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";
import { readVersion } from "./versions.ts";

export const policyRead: Command = defineApiCommand({
  usage: "[options] NAME",
  description: "Prints a policy as it was written.\n\n  strongroom policy read app > app.hcl",
  flags: {
    ...FORMAT_FLAG,
    version: { kind: "integer", help: "Version to print (default: the current one)." },
  },
  async run(context, { connect, flags, format, positional }) {
    const [name = ""] = positional;
    const api = connect({ wrapsReads: true });
    const body = flags.version ? (await readVersion(api, name, flags.version)).body : await readCurrent(api, name);
    if (format === "json" || format === "yaml" || body.wrap_info != null) return print(context, format, { body });
    context.terminal.out(`${display(body.data?.["policy"] ?? "").trimEnd()}\n`);
    return EXIT.ok;
  },
});

async function readCurrent(api: ServerApi, name: string) {
  const { status, json = {} } = await api.call({ method: "GET", path: `sys/policies/acl/${name}` }, [404]);
  if (status === 404) throw new RemoteError(`No policy named: ${name}`, 404);
  return json;
}
