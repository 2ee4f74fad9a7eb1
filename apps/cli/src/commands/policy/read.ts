import { type Command, defineCommand } from "../../command.ts";
import { EXIT, RemoteError } from "../../errors.ts";
import { CONNECTION_FLAGS, connectionFrom } from "../../http/connection.ts";
import { ServerApi } from "../../http/server-api.ts";
import { FORMAT_FLAG } from "../../output/format.ts";
import { display, print } from "../../output/output.ts";
import { readVersion } from "./versions.ts";

export const policyRead: Command = defineCommand({
  usage: "[options] NAME",
  description: "Prints a policy as it was written.\n\n  strongroom policy read app > app.hcl",
  flags: {
    ...CONNECTION_FLAGS,
    ...FORMAT_FLAG,
    version: { kind: "integer", help: "Version to print (default: the current one)." },
  },
  async run(context, { flags, format, positional }) {
    const [name = ""] = positional;
    const api = new ServerApi({ ...connectionFrom(context, flags), wrapsReads: true });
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
