import { check, readCluster, readManifests } from "@strongroom/kubernetes/takeover";
import { type Command, defineCommand } from "../../command.ts";
import { EXIT, LocalError } from "../../errors.ts";
import { addressesOf, CONNECTION_FLAGS, connectionFrom } from "../../http/connection.ts";
import { readInputText } from "../../input/text-input.ts";
import { FORMAT_FLAG } from "../../output/format.ts";
import { print } from "../../output/output.ts";
import { ProgressBar } from "../../output/progress-bar.ts";
import { reportText } from "./check-text.ts";
import { ACCESS_FLAGS } from "./common-flags.ts";
import { connector, readOnlyApi } from "./operator-access.ts";
import { SCOPE_FLAGS, scopeOptions } from "./scope-flags.ts";

const WOULD_STOP = 2;

export const kubernetesCheck: Command = defineCommand({
  usage: "[options] [FOLDER | FILE | -]…",
  description: `Says what the controller and the injector would do with a cluster, or with the manifests in FOLDER. Each object and annotated pod is served, refused, or left to another controller. It also says whether the data of each Secret would change, and lists the Secrets that nothing manages.

  strongroom kubernetes check -store-address=https://strongroom.secrets.svc:8200
  helm template shop ./chart | strongroom kubernetes check -

Give it the flags that the controller will have. It changes nothing and prints no value. It reads KV with your token, and never logs in for a store or runs a generator.

It exits with 2 if an object would stop working or a Secret's data would change, and with 1 if something could not be read.`,
  flags: {
    ...ACCESS_FLAGS,
    ...SCOPE_FLAGS,
    "sealing-key": { kind: "string", value: "MOUNT/NAME", help: "Open SealedSecrets with this key of transit." },
    "store-address": {
      kind: "list",
      value: "URL",
      help: "Compare the Secrets of stores that name this server, as well as of those that name -address. May be given more than once.",
    },
    alone: { kind: "switch", help: "No other controller remains, so an object that is left would stop working." },
    "default-namespace": {
      kind: "string",
      value: "NAME",
      help: "The Kubernetes namespace of manifests that name none.",
      default: "default",
    },
    ...FORMAT_FLAG,
    ...CONNECTION_FLAGS,
  },
  positional: { min: 0, max: 10_000 },
  errorExit: EXIT.local,
  paths: { FOLDER: "other" },
  async run(context, { flags, format, positional }) {
    if (format === "raw") throw new LocalError("Use the format table, json or yaml.");
    const scope = scopeOptions(flags);
    const connection = connectionFrom(context, flags);
    const connect = connector(connection);
    const api = positional.length === 0 ? await readOnlyApi(context, flags) : undefined;
    const inventory = api
      ? await readCluster(api, { namespace: scope.watchNamespace, withPods: true })
      : readManifests({
          paths: positional.filter((path) => path !== "-"),
          input: positional.includes("-") ? await readInputText(context, "the manifests") : undefined,
          namespace: flags["default-namespace"] || "default",
        });
    let bar: ProgressBar | undefined;
    const report = await check(inventory, api, {
      ...scope,
      sealingKey: flags["sealing-key"] || undefined,
      isAlone: flags.alone,
      upstream: {
        connect: connection.token ? connect : undefined,
        addresses: [...addressesOf(connection).map(({ origin }) => origin), ...flags["store-address"]],
      },
      checkAgent: agentMistakes,
      onStart(total) {
        bar = new ProgressBar(context.terminal, "Checking", total);
        return () => bar?.add();
      },
    }).finally(() => bar?.end());
    await print(context, format, { body: { ...report }, table: () => reportText(report) });
    return report.stopping > 0 ? WOULD_STOP : report.gaps.length > 0 ? EXIT.local : EXIT.ok;
  },
});

/** Loads the agent only if there is a pod to check. */
async function agentMistakes(source: string): Promise<readonly string[]> {
  const { checkAgent } = await import("@strongroom/agent");
  const context = { program: "agent", overrides: {}, environment: {}, readsFiles: false } as const;
  return (await checkAgent([{ name: "its configuration", source }], context)).mistakes;
}
