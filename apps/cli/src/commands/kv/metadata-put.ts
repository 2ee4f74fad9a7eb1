import { endpoint, kvPath, MOUNT_FLAG } from "../../http/kv-path.ts";
import { FORMAT_FLAG } from "../../output/format.ts";
import { printDone } from "../../output/output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";
import { CUSTOM_METADATA_FLAG } from "../common/custom-metadata.ts";
import { KV_SETTINGS, settingsBody } from "./settings.ts";

export const kvMetadataPut: Command = defineApiCommand({
  usage: "[options] PATH",
  description: `Sets a secret's metadata; a secret that does not exist is created without a version. Custom metadata replaces the existing entries; \`kv metadata patch\` merges them.

  strongroom kv metadata put -max-versions=20 secret/app
  strongroom kv metadata put -custom-metadata=owner=payments secret/app`,
  flags: { ...MOUNT_FLAG, ...FORMAT_FLAG, ...KV_SETTINGS, ...CUSTOM_METADATA_FLAG },
  async run(context, { connect, flags, format, positional }) {
    const body = JSON.stringify(settingsBody(flags));
    const api = connect();
    const path = endpoint(await kvPath(api, positional[0] ?? "", flags.mount, "versions"), "metadata");
    await api.call({ method: "PUT", path, body });
    return printDone(context, format, `Success! Data written to: ${path}`);
  },
});
