import { EXIT, LocalError } from "../../errors.ts";
import { endpoint, fullPath, kvPath, MOUNT_FLAG } from "../../http/kv-path.ts";
import { kvSelection } from "../../http/kv-selection.ts";
import { policyFor, RequestPreview } from "../../http/request-preview.ts";
import { ServerApi } from "../../http/server-api.ts";
import { type ChangeMessage, watchSecrets } from "../../http/watch.ts";
import { printsJson, STREAM_FORMAT_FLAG, StreamOutput } from "../../output/stream-output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";

export const kvWatch: Command = defineApiCommand({
  usage: "[options] PATH",
  description: `Prints each change of a secret, or of the secrets below a path, once and in order. In PATH, + is one segment and * the rest. It reconnects after a restart or a failover and continues where it stopped. If changes are no longer kept, it prints a line with "resync".

  strongroom kv watch secret/app
  strongroom kv watch -values -format=json secret/app/db
  strongroom kv watch -count=1 secret/app/db && systemctl reload app`,
  flags: {
    ...STREAM_FORMAT_FLAG,
    ...MOUNT_FLAG,
    after: { kind: "string", value: "REVISION", help: "Start after this revision instead of now." },
    values: { kind: "switch", help: "Print new values too." },
    count: { kind: "integer", value: "N", help: "Exit after this number of lines." },
    "fallback-address": { kind: "list", value: "URL", help: "Another node to connect to. Can be repeated." },
  },
  positional: { min: 0, max: 1 },
  paths: { PATH: "pattern" },
  async run(context, { flags, positional, readConnection }) {
    const json = printsJson(context, flags.format);
    let left = flags.count ?? Number.POSITIVE_INFINITY;
    if (left < 1) throw new LocalError("-count must be at least 1.");
    if (positional.length === 0 && flags.mount === undefined)
      throw new LocalError("Give the path to watch, such as secret/app.");
    const path = fullPath(positional[0] ?? "", flags.mount);
    const { root, selects } = kvSelection(path);
    const connection = readConnection();
    if (connection.preview?.as === "policy") throw await policyPreview(new ServerApi(connection), root);
    // This warns of a path of the API. The watch itself reports errors, and outlasts an outage.
    if (path.includes("data/"))
      await kvPath(new ServerApi(connection), positional[0] ?? "", flags.mount).catch(() => undefined);
    const output = new StreamOutput(context.terminal);
    const { after, values } = flags;
    const messages = watchSecrets(connection, {
      path: root,
      after,
      values,
      ...output.progress,
    });
    let isFirst = true;
    for await (const message of messages) {
      if (isFirst) context.terminal.error(`Watching ${path} after revision ${message.revision}.\n`);
      isFirst = false;
      if (message.type === "bookmark" || (message.type === "change" && !selects(message.mount + message.path)))
        continue;
      if (json) await output.line(JSON.stringify(message));
      else
        await output.line(
          message.type === "change" ? changeLine(message) : `${message.revision}  resync: ${message.reason}`,
        );
      if (--left === 0) break;
    }
    return EXIT.ok;
  },
});

/** A watch needs no rule for its own path, but one for the secrets. */
async function policyPreview(api: ServerApi, path: string): Promise<RequestPreview> {
  const data = endpoint(await kvPath(api, path, undefined), "data");
  const patterns = data.endsWith("/") ? [`${data}*`] : [data, `${data}/*`];
  return new RequestPreview(patterns.map((pattern) => policyFor("read", pattern, false)).join("\n"));
}

function changeLine({ revision, time, kind, mount, path, version, data }: ChangeMessage): string {
  const columns = [revision, new Date(time).toISOString(), kind.padEnd(8), mount + path];
  if (version > 0) columns.push(`v${version}`);
  if (data !== undefined) columns.push(JSON.stringify(data));
  return columns.join("  ");
}
