import { LocalError } from "../../errors.ts";
import { endpoint, kvPath, MOUNT_FLAG, nameOf } from "../../http/kv-path.ts";
import { DATA_FLAGS, givenData } from "../../input/data-flags.ts";
import { FIELD_FLAG, FORMAT_FLAG } from "../../output/format.ts";
import { keyValueTable, print, printDone } from "../../output/output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";

export const kvPut: Command = defineApiCommand({
  usage: "[options] PATH (K=V… | @FILE | - | -ask=KEY…)",
  description: `Writes a new version of a secret. It replaces the previous data completely; \`kv patch\` changes single keys. FILE is a JSON, YAML or .env file.

  strongroom kv put secret/app @app.json
  strongroom kv put secret/app @.env
  strongroom kv put secret/app -ask=password port=5432 -json=port
  generate-password | strongroom kv put secret/app password=-
  strongroom kv put -cas=0 secret/app key=value      only if the secret is new`,
  flags: {
    ...FORMAT_FLAG,
    ...FIELD_FLAG,
    ...DATA_FLAGS,
    ...MOUNT_FLAG,
    cas: {
      kind: "integer",
      help: "Write only if this is the current version (check-and-set). 0: only if the secret is new.",
    },
  },
  positional: { min: 1, max: 1024 },
  async run(context, { connect, flags, format, positional }) {
    const [path = "", ...args] = positional;
    const data = await givenData(context, args, flags);
    if (data === undefined) throw new LocalError("No data given. Give key=value, -ask=key, @file or -.");
    const api = connect();
    const found = await kvPath(api, path, flags.mount);
    const target = endpoint(found, "data");
    if (!found.versioned) {
      if (flags.cas !== undefined)
        throw new LocalError(`The secrets of ${found.mount} are not versioned, so -cas does not apply.`);
      await api.call({ method: "PUT", path: target, body: data });
      return printDone(context, format, `Success! Data written to: ${target}`);
    }
    // The data is inserted as text, so numbers are stored exactly as the user's file has them.
    const options = flags.cas === undefined ? "" : `,"options":{"cas":${flags.cas}}`;
    const body = (await api.call({ method: "PUT", path: target, body: `{"data":${data}${options}}` })).json ?? {};
    const table = () =>
      `== Secret Path ==\n${nameOf(found)}\n\n======= Metadata =======\n${keyValueTable(body.data ?? {})}`;
    return print(context, format, { body, table }, flags.field);
  },
});
