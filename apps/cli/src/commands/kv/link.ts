/** `kv link create`, `status`, `list`, `sync` and `delete`. */
import { nodeClock } from "@strongroom/runtime/node";
import { LocalError, RemoteError } from "../../errors.ts";
import { endpoint, kvPath, MOUNT_FLAG } from "../../http/kv-path.ts";
import type { ApiBody, ServerApi } from "../../http/server-api.ts";
import type { Context } from "../../input/context.ts";
import { durationFlagMs } from "../../input/duration-flag.ts";
import { readInputSecret, readText } from "../../input/text-input.ts";
import { FIELD_FLAG, FORMAT_FLAG, type Format } from "../../output/format.ts";
import { notFound, readExisting } from "../../output/not-found.ts";
import { escapedTable, printDone, printKeys } from "../../output/output.ts";
import { printSecret } from "../../output/secret-output.ts";
import { pause } from "../../wait.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";
import { deleteWithUndo, UNDO_HELP } from "../common/undo-line.ts";

type Status = Readonly<Record<string, unknown>>;

const FLAGS = { ...FORMAT_FLAG, ...MOUNT_FLAG } as const;
const POLL_MS = 250;
const BOOLEAN = { kind: "string", value: "BOOL", values: ["true", "false"] } as const;

/** Each has the name of its field. */
const SETTING_FLAGS = {
  direction: {
    kind: "string",
    value: "WAY",
    values: ["mirror", "push"],
    help: "mirror copies the vault into the folder, push the reverse.",
  },
  service: {
    kind: "string",
    value: "NAME",
    values: ["aws", "gcp", "azure"],
    help: "The vault's cloud: aws, gcp or azure.",
  },
  folder: { kind: "string", value: "PATH", help: "Folder below the mount, or / for all of it." },
  prefix: { kind: "string", value: "TEXT", help: "Start of the secrets' names in the vault." },
  policies: {
    kind: "string",
    value: "NAMES",
    help: "Policies that each secret is checked against, separated by commas. The token must hold them.",
  },
  interval: {
    kind: "string",
    value: "DURATION",
    help: "Time between two full syncs (default: 1m for a mirror, 1h for a push).",
  },
  values: {
    kind: "string",
    value: "FORM",
    values: ["auto", "text", "json"],
    help: "auto; text for a mirror that parses no JSON; json for a push that always sends JSON.",
  },
  overwrite: { ...BOOLEAN, help: "Replace the values of secrets that exist at the target already." },
  delete: { ...BOOLEAN, help: "Delete softly what the link has written, once it is gone at the source." },
  endpoint: { kind: "string", value: "URL", help: "Address of the vault. Required for Azure." },
  region: { kind: "string", value: "NAME", help: "AWS: the region." },
  "access-key": { kind: "string", value: "ID", help: "AWS: the ID of an access key." },
  project: { kind: "string", value: "ID", help: "Google: the project." },
  "tenant-id": { kind: "string", value: "ID", help: "Azure: the tenant." },
  "client-id": {
    kind: "string",
    value: "ID",
    help: "Azure: the application, or a user-assigned identity of the nodes.",
  },
  environment: { kind: "string", value: "NAME", help: "Azure: the cloud (default: AzurePublicCloud)." },
  "authority-host": {
    kind: "string",
    value: "URL",
    help: "Azure: the address that issues tokens, if not that of the cloud.",
  },
} as const;

export const kvLinkCreate: Command = defineApiCommand({
  usage: "[options] MOUNT/NAME",
  description: `Links a folder to AWS Secrets Manager, Google Secret Manager or Azure Key Vault, in one direction. If the link exists, the given settings change and the others stay. The token needs sudo on MOUNT/links/NAME, and becomes the link's owner.

  strongroom kv link create -direction=mirror -service=aws -region=eu-west-1 \\
    -prefix=prod/ -folder=aws -policies=aws-mirror -use-node-credentials \\
    secret/from-aws
  strongroom kv link create -direction=push -service=gcp -project=shop \\
    -folder=shop -policies=shop-read -credentials-file=key.json secret/to-gcp`,
  flags: {
    ...FLAGS,
    ...SETTING_FLAGS,
    adopt: { kind: "switch", help: "Start a stopped link again, with this token as its owner." },
    "use-node-credentials": { kind: "switch", help: "Use the nodes' own cloud identity. Only in the root namespace." },
    "secret-key-file": {
      kind: "string",
      value: "FILE",
      help: "AWS: file with the secret of the access key, or - for standard input.",
    },
    "credentials-file": {
      kind: "string",
      value: "FILE",
      help: "Google: key file of a service account, or - for standard input.",
    },
    "client-secret-file": {
      kind: "string",
      value: "FILE",
      help: "Azure: file with the application's secret, or - for standard input.",
    },
  },
  async run(context, { connect, flags, format, positional }) {
    const names = Object.keys(SETTING_FLAGS) as (keyof typeof SETTING_FLAGS)[];
    const body = JSON.stringify({
      ...Object.fromEntries(names.map((name) => [name.replaceAll("-", "_"), flags[name]])),
      adopt: flags.adopt || undefined,
      use_node_credentials: flags["use-node-credentials"] || undefined,
      secret_key: await credentialIn(context, flags["secret-key-file"]),
      credentials: await credentialIn(context, flags["credentials-file"]),
      client_secret: await credentialIn(context, flags["client-secret-file"]),
    });
    const api = connect();
    const path = await linkPath(api, positional[0], flags.mount);
    return printSecret(context, format, (await api.call({ method: "PUT", path, body })).json ?? {});
  },
});

export const kvLinkStatus: Command = defineApiCommand({
  usage: "[options] MOUNT/NAME",
  description: `Shows a link's settings, its owner, the result of its last sync, and the secrets that have failed.

  strongroom kv link status secret/from-aws`,
  flags: { ...FLAGS, ...FIELD_FLAG },
  async run(context, { connect, flags, format, positional }) {
    const api = connect();
    return printStatus(
      context,
      format,
      await readExisting(api, await linkPath(api, positional[0], flags.mount)),
      flags.field,
    );
  },
});

export const kvLinkList: Command = defineApiCommand({
  usage: "[options] MOUNT",
  description: `Lists the links of a mount.

  strongroom kv link list secret`,
  flags: FORMAT_FLAG,
  async run(context, { connect, format, positional }) {
    const api = connect();
    const path = `${(await kvPath(api, positional[0] ?? "", undefined, "versions")).mount}links`;
    const response = await api.call({ method: "GET", path, query: { list: "true" } }, [404]);
    if (response.status === 404) throw notFound(path, response);
    return printKeys(context, format, response.json ?? {});
  },
});

export const kvLinkSync: Command = defineApiCommand({
  usage: "[options] MOUNT/NAME",
  description: `Compares every secret of a link now, waits for the result and prints it. Exits with 2 if the link is failing.

  strongroom kv link sync secret/from-aws`,
  flags: {
    ...FLAGS,
    wait: {
      kind: "string",
      value: "DURATION",
      default: "5m",
      help: "Longest wait for the result; 0s only begins the sync.",
    },
    "overwrite-changed": {
      kind: "switch",
      help: "After a restore, let a push replace the values that have changed in the cloud since the restored moment.",
    },
  },
  async run(context, { connect, flags, format, positional }) {
    const waitMs = durationFlagMs("wait", flags.wait ?? "5m", { minMs: 0, maxMs: 86_400_000 });
    const api = connect();
    const path = await linkPath(api, positional[0], flags.mount);
    await api.put(`${path}/sync`, flags["overwrite-changed"] ? { overwrite_changed: true } : {});
    if (waitMs === 0) return printDone(context, format, `Success! Requested a sync of: ${path}`);
    const untilMs = nodeClock.monotonicMs() + waitMs;
    let body = await readExisting(api, path);
    while (body.data?.["syncing"] === true) {
      if (nodeClock.monotonicMs() > untilMs) {
        throw new RemoteError(
          "The sync has not ended yet. It goes on, unless the cluster is on hold or a test copy.",
          504,
        );
      }
      await pause(POLL_MS);
      body = await readExisting(api, path);
    }
    const code = await printStatus(context, format, body);
    return body.data?.["state"] === "failing" ? 2 : code;
  },
});

export const kvLinkDelete: Command = defineApiCommand({
  usage: "[options] MOUNT/NAME",
  description: `Deletes a link and its credentials. The secrets stay at both ends. ${UNDO_HELP}

  strongroom kv link delete secret/from-aws`,
  flags: FLAGS,
  async run(context, { connect, readConnection, flags, format, positional }) {
    const path = await linkPath(connect(), positional[0], flags.mount);
    const done = `Success! Data deleted (if it existed) at: ${path}`;
    return deleteWithUndo(context, readConnection(), { path, format, done });
  },
});

async function linkPath(api: ServerApi, given: string | undefined, mountFlag: string | undefined): Promise<string> {
  const path = await kvPath(api, given ?? "", mountFlag, "versions");
  if (!/^[^/]+$/.test(path.name)) throw new LocalError(`Name the link after its mount, such as ${path.mount}from-aws.`);
  return endpoint(path, "links");
}

/** Tables show the failed secrets below the settings. */
async function printStatus(context: Context, format: Format, body: ApiBody, field?: string): Promise<number> {
  if (format !== "table" || field !== undefined) return printSecret(context, format, body, field);
  const { problems, ...data } = body.data ?? {};
  const code = await printSecret(context, format, { ...body, data });
  const rows = (problems as readonly Status[]).map(({ name, reason }) => [String(name), String(reason)]);
  if (rows.length > 0) context.terminal.out(`\n${escapedTable(["Failed secret", "Reason"], rows)}\n`);
  return code;
}

async function credentialIn(context: Context, file: string | undefined): Promise<string | undefined> {
  if (file === undefined) return undefined;
  return file === "-" ? await readInputSecret(context, "the credentials") : readText(file, "the credentials");
}
