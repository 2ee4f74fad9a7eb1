import { FORMAT_FLAG } from "../output/format.ts";
import { display, print, table } from "../output/output.ts";
import { type Command, defineApiCommand } from "./common/api-command.ts";

type InstalledVersion = Readonly<Record<string, unknown>>;

export const versionHistory: Command = defineApiCommand({
  description: `Shows the versions that have led the cluster, oldest first, and when each did so first.

  strongroom version-history`,
  flags: FORMAT_FLAG,
  async run(context, { connect, format }) {
    const request = { method: "LIST", path: "sys/version-history" } as const;
    const body = (await connect().call(request)).json ?? {};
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
