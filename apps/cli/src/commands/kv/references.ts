/** `kv references`, and `kv reference set` and `delete`. */
import type { ReferenceStatus } from "@strongroom/workflows/responses";
import { LocalError } from "../../errors.ts";
import { endpoint, kvPath, MOUNT_FLAG } from "../../http/kv-path.ts";
import type { ApiBody, ServerApi } from "../../http/server-api.ts";
import { FORMAT_FLAG } from "../../output/format.ts";
import { escapedTable, print, printDone } from "../../output/output.ts";
import { withoutControls } from "../../output/stream-output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";
import { deleteWithUndo } from "../common/undo-line.ts";
import { refuseFolder } from "./folder-slash.ts";

const FLAGS = { ...FORMAT_FLAG, ...MOUNT_FLAG } as const;

const NONE: ReferenceStatus = { keys: [], followers: [], hidden_followers: 0 };

export const kvReferences: Command = defineApiCommand({
  usage: "[options] PATH",
  description: `Shows the keys of a secret that follow other secrets, each with its state, and the secrets that follow this one.

  strongroom kv references secret/db`,
  flags: FLAGS,
  async run(context, { connect, flags, format, positional: [given = ""] }) {
    const api = connect();
    const target = await kvPath(api, given, flags.mount, "versions");
    const status = await send(api, { method: "GET", path: endpoint(target, "references") });
    if (status === undefined) await refuseFolder(api, target);
    const body = status ?? { data: { ...NONE } };
    return print(context, format, { body, table: () => statusText(body) });
  },
});

export const kvReferenceSet: Command = defineApiCommand({
  usage: "[options] PATH KEY=SOURCE...",
  description: `Makes keys of a secret follow other secrets. Each change of a source becomes a new version of the secret, which is created if it does not exist. SOURCE is MOUNT/PATH#KEY in the secret's namespace, or a text with such sources in {{ and }}. A source that ends in |url is percent-encoded.

The token needs "update" and "sudo" on references/PATH, "read" on each source, and "update" or "patch" on the secret. It then owns the reference, which stops when that owner loses its access. All who may read the secret get the values.

  strongroom kv reference set secret/app password=secret/db#password
  strongroom kv reference set secret/app \\
    'url=postgres://app:{{secret/db#password|url}}@db/app'`,
  flags: {
    ...FLAGS,
    adopt: { kind: "switch", help: "Start a stopped reference again, with this token as its owner." },
  },
  positional: { min: 1, max: Number.POSITIVE_INFINITY },
  async run(context, { connect, flags, format, positional: [given = "", ...pairs] }) {
    if (pairs.length === 0 && !flags.adopt) throw new LocalError("Give at least one KEY=SOURCE, or -adopt.");
    const keys = pairs.map((pair) => {
      const equals = pair.indexOf("=");
      if (equals <= 0) throw new LocalError("Each argument after PATH has the form KEY=MOUNT/PATH#KEY.");
      return [pair.slice(0, equals), pair.slice(equals + 1)];
    });
    const api = connect();
    const path = endpoint(await kvPath(api, given, flags.mount, "versions"), "references");
    const sent = JSON.stringify({ keys: Object.fromEntries(keys), adopt: flags.adopt || undefined });
    const body = (await send(api, { method: "PUT", path, body: sent })) ?? {};
    return print(context, format, { body, table: () => statusText(body) });
  },
});

export const kvReferenceDelete: Command = defineApiCommand({
  usage: "[options] PATH [KEY...]",
  description: `Stops the given keys of a secret, or all of them, from following other secrets. They keep their values.

  strongroom kv reference delete secret/app password`,
  flags: FLAGS,
  positional: { min: 1, max: Number.POSITIVE_INFINITY },
  async run(context, { connect, readConnection, flags, format, positional: [given = "", ...keys] }) {
    const api = connect();
    const path = endpoint(await kvPath(api, given, flags.mount, "versions"), "references");
    const done = `Success! References deleted (if they existed) at: ${path}`;
    if (keys.length === 0) return deleteWithUndo(context, readConnection(), { path, format, done });
    const body = JSON.stringify({ keys: Object.fromEntries(keys.map((key) => [key, null])) });
    await send(api, { method: "PUT", path, body });
    return printDone(context, format, done);
  },
});

/** Returns undefined if the secret has no references. Any other 404 has a reason. */
async function send(api: ServerApi, request: Parameters<ServerApi["call"]>[0]): Promise<ApiBody | undefined> {
  const response = await api.call(request, [404]);
  const { status, json } = response;
  if (status !== 404) return json;
  if (request.method === "GET" && (json?.warnings ?? json?.errors ?? []).length === 0) return undefined;
  throw api.failure(request, response);
}

function statusText({ data }: ApiBody): string {
  const { keys, followers, hidden_followers: hidden, owner }: ReferenceStatus = { ...NONE, ...data };
  const own = keys.map(({ key, follows, state, problem }) => [
    key,
    follows,
    problem === "" ? state : `${state}: ${problem}`,
  ]);
  const others = followers.map((each) => [each.path, each.keys.join(", ")]);
  return [
    own.length === 0 ? "No key follows another secret.\n" : escapedTable(["Key", "Follows", "State"], own),
    ...(owner === undefined ? [] : [`The owner is ${withoutControls(owner)}.\n`]),
    ...(others.length === 0 ? [] : [escapedTable(["Follower", "Keys"], others)]),
    ...(hidden === 0 ? [] : [`Followers that this token may not see: ${hidden}.\n`]),
    ...(others.length + hidden === 0 ? ["No secret follows this one.\n"] : []),
  ].join("\n");
}
