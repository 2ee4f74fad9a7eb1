import { requireLinux } from "@strongroom/os";
import { type Command, defineCommand } from "../../command.ts";
import { EXIT, LocalError } from "../../errors.ts";
import { durationFlagMs } from "../../input/duration-flag.ts";
import { ACCESS_FLAGS, PROGRAM_FLAGS, programOptions } from "./common-flags.ts";
import { SCOPE_FLAGS, scopeOptions } from "./scope-flags.ts";
import { loginFlags, loginSettings, POD_LOGINS, SERVER_FLAGS, serverSettings } from "./upstream-flags.ts";

const LOGIN_FLAGS = loginFlags(POD_LOGINS);

export const kubernetesController: Command = defineCommand({
  description: `Keeps Kubernetes Secrets equal to secrets in Strongroom, as ExternalSecret objects describe them. Runs until it gets SIGINT or SIGTERM. Of several replicas, one works and the others stand by.

  strongroom kubernetes crds -installable | kubectl apply --server-side -f -
  strongroom kubernetes controller -namespace=strongroom

The address and the login come from each SecretStore, never from this command's flags or environment.

With -sealing-key it also opens SealedSecrets. The flags from -address to -token-file are for that key only.`,
  flags: {
    ...ACCESS_FLAGS,
    namespace: {
      kind: "string",
      value: "NAME",
      help: "The controller's own Kubernetes namespace, which holds its Lease and its saved tokens.",
      default: "that of the pod or the context",
    },
    ...SCOPE_FLAGS,
    "store-ca": {
      kind: "list",
      value: "URL=FILE",
      help: "Trust the CA in FILE for stores that name the server URL, beside their own CA. May be given more than once.",
    },
    overlap: {
      kind: "string",
      value: "DURATION",
      help: "How long a replaced credential stays valid after its Secret has changed.",
      default: "2m",
    },
    name: {
      kind: "string",
      value: "NAME",
      help: "The name of the Lease and the prefix of the saved state. Each separate controller in one namespace needs its own.",
      default: "strongroom-controller",
    },
    "lease-seconds": {
      kind: "integer",
      help: "How long the leader must be silent before another replica takes over.",
      default: 15,
    },
    "sealing-key": {
      kind: "string",
      value: "MOUNT/NAME",
      help: "Open SealedSecrets with this RSA key of transit, such as transit/sealed-secrets.",
    },
    "sealing-listen": {
      kind: "string",
      value: "HOST:PORT",
      help: "Serve the certificate, validation and re-encryption to kubeseal, over plain HTTP.",
    },
    ...SERVER_FLAGS,
    ...LOGIN_FLAGS,
    ...PROGRAM_FLAGS,
  },
  async run(context, { flags }) {
    requireLinux("strongroom kubernetes controller");
    const leaseSeconds = flags["lease-seconds"] ?? 15;
    if (leaseSeconds < 2 || leaseSeconds > 600) throw new LocalError("-lease-seconds must be between 2 and 600.");
    const [key, listenAddress] = [flags["sealing-key"] || undefined, flags["sealing-listen"] || undefined];
    if (key === undefined && listenAddress !== undefined) throw new LocalError("-sealing-listen needs -sealing-key.");
    const scope = scopeOptions(flags);
    if (!scope.externalSecrets && key === undefined)
      throw new LocalError("-external-secrets=false needs -sealing-key.");
    const upstream = { server: serverSettings(context, flags), login: loginSettings(LOGIN_FLAGS, flags) };
    const { runController } = await import("@strongroom/kubernetes/controller");
    await runController({
      ...programOptions(context, flags),
      ...scope,
      environment: context.environment,
      kubeconfig: flags.kubeconfig,
      context: flags.context,
      namespace: flags.namespace || undefined,
      name: flags.name || "strongroom-controller",
      leaseSeconds,
      sealing: key === undefined ? undefined : { key, listenAddress, ...upstream },
      storeCas: flags["store-ca"],
      overlapMs: durationFlagMs("overlap", flags.overlap ?? "2m", { minMs: 0, maxMs: 86_400_000 }),
    });
    return EXIT.ok;
  },
});
