/** `kv rotation set`, `get` and `delete`, and `kv rotate`. */
import { endpoint, kvPath, MOUNT_FLAG } from "../../http/kv-path.ts";
import { readPem, readText } from "../../input/text-input.ts";
import { FIELD_FLAG, FORMAT_FLAG } from "../../output/format.ts";
import { notFound } from "../../output/not-found.ts";
import { printSecret } from "../../output/secret-output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";
import { deleteWithUndo, UNDO_HELP } from "../common/undo-line.ts";
import { refuseFolder } from "./folder-slash.ts";

const FLAGS = { ...FORMAT_FLAG, ...MOUNT_FLAG } as const;

export const kvRotationSet: Command = defineApiCommand({
  usage: "-period=DURATION [options] PATH",
  description: `Gives one key of a secret a new random value after each period. Without -key, the secret gets a due date, which each new version moves on and \`strongroom expiring\` reports. Settings that are not given stay as they are, including a webhook, which this token then owns.

  strongroom kv rotation set -period=720h -key=password secret/app
  strongroom kv rotation set -period=720h -key=password \\
    -webhook-url=https://app.example.com/rotate secret/app
  strongroom kv rotation set -period=2160h secret/vendor-key`,
  flags: {
    ...FLAGS,
    ...FIELD_FLAG,
    period: { kind: "string", value: "DURATION", help: "Time between two rotations, such as 720h." },
    key: { kind: "string", value: "KEY", help: "Key of the secret that gets a new value." },
    "password-policy": {
      kind: "string",
      value: "NAME",
      help: "Policy for new values (default: 20 letters, digits and hyphens).",
    },
    "webhook-url": {
      kind: "string",
      value: "URL",
      help: "Address that must accept each new value before it becomes a version. An empty one removes the webhook.",
    },
    "webhook-secret-file": {
      kind: "string",
      value: "FILE",
      help: "File with the secret that signs the calls (default: a new secret, which is printed once).",
    },
    "webhook-ca-cert": { kind: "string", value: "FILE", help: "Authorities of the webhook's certificate, in PEM." },
    adopt: { kind: "switch", help: "Start a stopped webhook again, with this token as its owner." },
  },
  async run(context, { connect, flags, format, positional }) {
    const { "webhook-secret-file": secretFile, "webhook-ca-cert": caFile } = flags;
    const body = JSON.stringify({
      period: flags.period,
      key: flags.key,
      password_policy: flags["password-policy"],
      webhook_url: flags["webhook-url"],
      adopt: flags.adopt || undefined,
      webhook_secret: secretFile && readText(secretFile, "the webhook's secret").trim(),
      webhook_ca_cert: caFile && readPem(caFile, "the webhook's authorities"),
    });
    const api = connect();
    const path = endpoint(await kvPath(api, positional[0] ?? "", flags.mount, "versions"), "rotation");
    return printSecret(context, format, (await api.call({ method: "PUT", path, body })).json ?? {}, flags.field);
  },
});

export const kvRotationGet: Command = defineApiCommand({
  usage: "[options] PATH",
  description: `Shows a secret's rotation: its settings, the owner of its webhook, when it is due, and why the last attempt failed.

  strongroom kv rotation get secret/app`,
  flags: { ...FLAGS, ...FIELD_FLAG },
  async run(context, { connect, flags, format, positional }) {
    const api = connect();
    const target = await kvPath(api, positional[0] ?? "", flags.mount, "versions");
    const path = endpoint(target, "rotation");
    const response = await api.call({ method: "GET", path }, [404]);
    if (response.status === 404) {
      await refuseFolder(api, target);
      throw notFound(path, response);
    }
    return printSecret(context, format, response.json ?? {}, flags.field);
  },
});

export const kvRotationDelete: Command = defineApiCommand({
  usage: "[options] PATH",
  description: `Ends a secret's rotation, or removes its due date. The secret keeps its versions. ${UNDO_HELP}

  strongroom kv rotation delete secret/app`,
  flags: {
    ...FLAGS,
    force: { kind: "switch", help: "Discard a new value that the webhook may have set but has not confirmed." },
  },
  async run(context, { connect, readConnection, flags, format, positional }) {
    const path = endpoint(await kvPath(connect(), positional[0] ?? "", flags.mount, "versions"), "rotation");
    const query = flags.force ? { force: "true" } : {};
    const done = `Success! Data deleted (if it existed) at: ${path}`;
    return deleteWithUndo(context, readConnection(), { path, query, format, done });
  },
});

export const kvRotate: Command = defineApiCommand({
  usage: "[options] PATH",
  description: `Rotates a secret now, as \`kv rotation set\` has described it, and prints the number of the new version.

  strongroom kv rotate secret/app`,
  flags: { ...FLAGS, ...FIELD_FLAG },
  async run(context, { connect, flags, format, positional }) {
    const api = connect();
    const path = endpoint(await kvPath(api, positional[0] ?? "", flags.mount, "versions"), "rotate");
    return printSecret(context, format, (await api.call({ method: "PUT", path })).json ?? {}, flags.field);
  },
});
