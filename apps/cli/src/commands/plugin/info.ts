/** The command `plugin info`. */
import { FIELD_FLAG, FORMAT_FLAG } from "../../output/format.ts";
import { notFound } from "../../output/not-found.ts";
import { print } from "../../output/output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";
import { entryPath, VERSION_FLAG } from "./catalog.ts";

export const pluginInfo: Command = defineApiCommand({
  usage: "[options] TYPE NAME",
  description: `Shows the command, the arguments and the hash of a plugin. Its variables are never shown.

  strongroom plugin info -version=v1.2.0 secret consul`,
  flags: { ...FORMAT_FLAG, ...FIELD_FLAG, ...VERSION_FLAG },
  async run(context, { connect, flags: { version, field }, format, positional }) {
    const path = entryPath(positional);
    const response = await connect().call(
      { method: "GET", path, ...(version !== undefined && { query: { version } }) },
      [404],
    );
    if (response.status === 404) {
      const asked = version === undefined ? "without a version" : `with the version ${version}`;
      throw notFound(`${path} ${asked}. See the versions with: strongroom plugin list ${positional[0]}`, response);
    }
    const fields = response.json?.data ?? {};
    return print(context, format, { body: fields, fields }, field);
  },
});
