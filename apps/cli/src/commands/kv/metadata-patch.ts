import { LocalError } from "../../errors.ts";
import { endpoint, kvPath, MOUNT_FLAG } from "../../http/kv-path.ts";
import { FORMAT_FLAG } from "../../output/format.ts";
import { printDone } from "../../output/output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";
import { CUSTOM_METADATA_FLAG, REMOVE_METADATA_FLAG } from "../common/custom-metadata.ts";
import { KV_SETTINGS, settingsBody } from "./settings.ts";

export const kvMetadataPatch: Command = defineApiCommand({
  usage: "[options] PATH",
  description: `Changes the given settings of a secret and keeps the others. Custom metadata is merged with the existing entries.

  strongroom kv metadata patch -custom-metadata=owner=payments secret/app
  strongroom kv metadata patch -remove-custom-metadata=owner secret/app`,
  flags: {
    ...MOUNT_FLAG,
    ...FORMAT_FLAG,
    ...KV_SETTINGS,
    ...CUSTOM_METADATA_FLAG,
    ...REMOVE_METADATA_FLAG,
  },
  async run(context, { connect, flags, format, positional }) {
    const body = settingsBody(flags);
    if (Object.keys(body).length === 0) throw new LocalError("Give at least one setting to change; see -help.");
    const api = connect();
    const path = endpoint(await kvPath(api, positional[0] ?? "", flags.mount, "versions"), "metadata");
    await api.call({ method: "PATCH", path, body: JSON.stringify(body) });
    return printDone(context, format, `Success! Data written to: ${path}`);
  },
});
