import { requireLinux } from "@strongroom/os";
import { type Command, defineCommand } from "../../command.ts";
import { EXIT } from "../../errors.ts";
import { durationFlagMs } from "../../input/duration-flag.ts";
import { ACCESS_FLAGS, PROGRAM_FLAGS, programOptions } from "./common-flags.ts";
import { SERVER_FLAGS, serverSettings } from "./upstream-flags.ts";

const DEFAULTS = {
  endpoint: "/var/run/secrets-store-csi-providers/vault.sock",
  mount: "kubernetes",
  idle: "10m",
  overlap: "2m",
} as const;
const DAY_MS = 86_400_000;

export const kubernetesCsi: Command = defineCommand({
  description: `Serves the Secrets Store CSI driver of one node, and reads the parameters of Vault's provider from each SecretProviderClass. Runs until it gets SIGINT or SIGTERM.

  strongroom kubernetes csi -address=https://strongroom:8200 -ca-cert=ca.crt

It logs in with each pod's token. The flags for Strongroom are defaults, which a class may replace.`,
  flags: {
    endpoint: {
      kind: "string",
      value: "SOCKET",
      help: "Path of the Unix socket. Its name without .sock is the spec.provider of the classes.",
      default: DEFAULTS.endpoint,
    },
    ...SERVER_FLAGS,
    "auth-mount": { kind: "string", value: "PATH", help: "Path of the auth method.", default: DEFAULTS.mount },
    "allowed-address": {
      kind: "list",
      value: "URL",
      help: "Refuse classes that name another server than this or -address. May be given more than once.",
    },
    "request-tokens": {
      kind: "switch",
      help: "Ask the API server for a pod's token if the driver sends none. Needs create on serviceaccounts/token.",
    },
    ...ACCESS_FLAGS,
    "idle-timeout": {
      kind: "string",
      value: "DURATION",
      help: "End a pod's login after this time without a poll. It must be longer than the driver's interval.",
      default: DEFAULTS.idle,
    },
    overlap: {
      kind: "string",
      value: "DURATION",
      help: "How long a replaced credential stays valid after the driver has fetched the new one.",
      default: DEFAULTS.overlap,
    },
    "hmac-key-file": {
      kind: "string",
      value: "FILE",
      help: "File with the key of the object versions. It is created if it is missing.",
      default: "the socket's path with .key",
    },
    ...PROGRAM_FLAGS,
  },
  async run(context, { flags }) {
    requireLinux("strongroom kubernetes csi");
    const { runCsi } = await import("@strongroom/kubernetes/csi");
    await runCsi({
      ...programOptions(context, flags),
      environment: context.environment,
      kubeconfig: flags.kubeconfig,
      context: flags.context,
      endpoint: flags.endpoint ?? DEFAULTS.endpoint,
      server: serverSettings(context, flags),
      authMount: flags["auth-mount"] || DEFAULTS.mount,
      allowedAddresses: flags["allowed-address"],
      requestsTokens: flags["request-tokens"],
      idleMs: durationFlagMs("idle-timeout", flags["idle-timeout"] ?? DEFAULTS.idle, { minMs: 1000, maxMs: DAY_MS }),
      overlapMs: durationFlagMs("overlap", flags.overlap ?? DEFAULTS.overlap, { minMs: 0, maxMs: DAY_MS }),
      hmacKeyFile: flags["hmac-key-file"] || undefined,
    });
    return EXIT.ok;
  },
});
