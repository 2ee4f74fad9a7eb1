import { type Adopted, adopt } from "@strongroom/kubernetes/takeover";
import { type Command, defineCommand } from "../../command.ts";
import { EXIT, LocalError } from "../../errors.ts";
import { CONNECTION_FLAGS, connectionFrom } from "../../http/connection.ts";
import { kvPath, MOUNT_FLAG } from "../../http/kv-path.ts";
import { ServerApi } from "../../http/server-api.ts";
import { yaml } from "../../output/yaml.ts";
import { ACCESS_FLAGS } from "./common-flags.ts";
import { connector, readOnlyApi } from "./operator-access.ts";

const DONE = { copied: "copied to", present: "is already in", missing: "would be copied to" } as const;

export const kubernetesAdopt: Command = defineCommand({
  usage: "[options] FOLDER NAMESPACE/[NAME]…",
  description: `Copies Kubernetes Secrets that nothing manages to FOLDER/NAMESPACE/NAME in KV version 2, and prints the ExternalSecrets that keep them byte for byte. NAMESPACE/ chooses all such Secrets of a namespace.

  strongroom kubernetes adopt secret shop/db shop/tls > adopted.yaml
  strongroom kubernetes adopt -selector=app=web secret/k8s shop/

It changes nothing in the cluster, prints no value, and never overwrites a secret in KV. It can be repeated. It exits with 2 if a chosen Secret was not adopted.`,
  flags: {
    store: {
      kind: "string",
      value: "NAME",
      help: "The SecretStore, or else ClusterSecretStore, that the ExternalSecrets name.",
      default: "strongroom",
    },
    selector: { kind: "string", value: "LABELS", help: "Of a whole namespace, choose only Secrets with these labels." },
    "dry-run": { kind: "switch", help: "Compare and print, but write nothing to KV." },
    ...ACCESS_FLAGS,
    ...MOUNT_FLAG,
    ...CONNECTION_FLAGS,
  },
  positional: { min: 2, max: 10_000 },
  async run(context, { flags, positional: [folder = "", ...choices] }) {
    const connection = connectionFrom(context, flags);
    const connect = connector(connection);
    if (flags.selector !== undefined && !choices.some((choice) => choice.endsWith("/"))) {
      throw new LocalError("-selector needs a whole namespace, such as shop/.");
    }
    const { mount, name } = await kvPath(new ServerApi(connection), folder, flags.mount, "versions");
    const api = await readOnlyApi(context, flags);
    const delivery = connect();
    const options = { choices, labelSelector: flags.selector, store: flags.store || "strongroom" };
    let hasFailed = false;
    try {
      const kv = { mount, folder: name, namespace: connection.namespace };
      for await (const result of adopt(api, delivery, { ...options, kv, isDryRun: flags["dry-run"] })) {
        hasFailed ||= result.outcome === "failed";
        context.terminal.error(`${result.secret}: ${sentenceOf(result)}\n`);
        if ("externalSecret" in result) context.terminal.out(`---\n${yaml(result.externalSecret)}`);
      }
    } finally {
      await delivery.close();
    }
    return hasFailed ? EXIT.remote : EXIT.ok;
  },
});

function sentenceOf(result: Adopted): string {
  if ("reason" in result) return `${result.outcome === "failed" ? "not adopted" : "skipped"}: ${result.reason}`;
  return [`${DONE[result.outcome]} ${result.path}`, ...result.warnings].join("; ");
}
