import { type Command, defineCommand } from "../command.ts";
import { CONNECTION_FLAGS, connectionFrom } from "../http/connection.ts";
import { ServerApi } from "../http/server-api.ts";
import { FORMAT_FLAG } from "../output/format.ts";
import { display, print, table } from "../output/output.ts";

type InstalledVersion = Readonly<Record<string, unknown>>;

export const versionHistory: Command = defineCommand({
  description: `Shows the versions that have led the cluster, oldest first, and when each did so first.

  strongroom version-history`,
  flags: { ...CONNECTION_FLAGS, ...FORMAT_FLAG },
  async run(context, { flags, format }) {
    const request = { method: "LIST", path: "sys/version-history" } as const;
    const body = (await new ServerApi(connectionFrom(context, flags)).call(request)).json ?? {};
    const { keys, key_info: info } = (body.data ?? {}) as {
      readonly keys?: readonly string[];
      readonly key_info?: Readonly<Record<string, InstalledVersion>>;
    };
    const rows = (keys ?? []).map((version) => [
      version,
      display(info?.[version]?.["timestamp_installed"]),
      display(info?.[version]?.["build_date"]),
    ]);
    return print(context, format, {
      body,
      table: () => table(["Version", "Installation Time", "Build Date"], rows),
    });
  },
});
