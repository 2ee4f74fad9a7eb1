import { endpoint, kvPath, MOUNT_FLAG, nameOf } from "../../http/kv-path.ts";
import { FIELD_FLAG, FORMAT_FLAG } from "../../output/format.ts";
import { secretNotFound } from "../../output/not-found.ts";
import { keyValueTable, print } from "../../output/output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";

export const kvMetadataGet: Command = defineApiCommand({
  usage: "[options] PATH",
  description:
    "Shows a secret's metadata: its settings and its versions, without their data.\n\n  strongroom kv metadata get secret/app",
  flags: { ...FORMAT_FLAG, ...FIELD_FLAG, ...MOUNT_FLAG },
  async run(context, { connect, flags, format, positional }) {
    const api = connect();
    const target = await kvPath(api, positional[0] ?? "", flags.mount, "versions");
    const path = nameOf(target);
    const response = await api.call({ method: "GET", path: endpoint(target, "metadata") }, [404]);
    if (response.status === 404) throw await secretNotFound(api, target, response);
    const body = response.json ?? {};
    const { versions, ...settings } = (body.data ?? {}) as {
      readonly versions?: Record<string, Record<string, unknown>>;
    };
    const table = () => {
      const sections = Object.entries(versions ?? {}).map(
        ([version, data]) => `\n====== Version ${version} ======\n${keyValueTable(data)}`,
      );
      return `== Secret Path ==\n${path}\n\n========== Metadata ==========\n${keyValueTable(settings)}${sections.join("")}`;
    };
    return print(context, format, { body, table }, flags.field);
  },
});
