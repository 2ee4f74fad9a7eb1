import type { ExpiringItem } from "@strongroom/workflows/responses";
import { SecretNames } from "../http/secret-names.ts";
import { ServerApi } from "../http/server-api.ts";
import { FORMAT_FLAG } from "../output/format.ts";
import { display, escapedTable, print } from "../output/output.ts";
import { type Command, defineApiCommand } from "./common/api-command.ts";

export const expiring: Command = defineApiCommand({
  description: `Lists what needs attention, earliest first: secrets that are due, rotations that fail, certificates of CAs and listeners, and long-lived tokens. The list has only what the token may read, in this namespace and below.

  strongroom expiring -within=720h`,
  flags: {
    ...FORMAT_FLAG,
    within: { kind: "string", value: "DURATION", help: "How far to look ahead (default 720h)." },
  },
  async run(context, { flags, format, readConnection }) {
    const { within = "720h" } = flags;
    const connection = readConnection();
    const api = new ServerApi(connection);
    const body = (await api.call({ method: "GET", path: "sys/expiring", query: { within } })).json ?? {};
    const { items = [] } = (body.data ?? {}) as { readonly items?: readonly ExpiringItem[] };
    const names = new SecretNames(connection);
    const rows = await Promise.all(
      (format === "table" ? items : []).map(async ({ kind, name, time, detail }) =>
        [time?.replace(/\.\d{1,9}Z$/, "Z") ?? "never", kind, await names.of(name), detail].map((cell) => display(cell)),
      ),
    );
    const nothing = body.warnings?.length
      ? `Nothing was found within ${within}, but the list may be incomplete.\n`
      : `Nothing needs attention within ${within}, among the objects that this token may read.\n`;
    const text = (): string => (rows.length === 0 ? nothing : escapedTable(["Time", "Kind", "Name", "Detail"], rows));
    return print(context, format, { body, table: text });
  },
});
