import { requireLinux } from "@strongroom/os";
import { type Command, defineCommand } from "../../command.ts";
import { EXIT, LocalError } from "../../errors.ts";
import { durationFlagMs } from "../../input/duration-flag.ts";
import { ACCESS_FLAGS, PROGRAM_FLAGS, programOptions } from "./common-flags.ts";

const LIFETIME = { minMs: 10_000, maxMs: 365 * 86_400_000 };

const quantity = (what: string, fallback: string) =>
  ({
    kind: "string",
    value: "QUANTITY",
    help: `The ${what} of agents that name none. An empty value sets none.`,
    default: fallback,
  }) as const;

export const kubernetesInjector: Command = defineCommand({
  usage: "-address=URL -agent-image=IMAGE [options]",
  description: `Serves the mutating webhook that adds the agent to pods with vault.hashicorp.com annotations. Runs until it gets SIGINT or SIGTERM. All replicas serve, and they create and renew their certificate themselves.

  strongroom kubernetes injector -address=https://strongroom.secrets.svc:8200 \\
    -agent-image=registry.example.com/strongroom:0.8.0

The injector never calls Strongroom: each agent logs in with the service account of its pod.`,
  flags: {
    address: { kind: "string", value: "URL", help: "The address at which agents reach Strongroom." },
    "ca-cert": {
      kind: "string",
      value: "FILE",
      help: "PEM file with the CA of that address. Agents follow its changes, if the injector may list and patch pods.",
    },
    "auth-path": {
      kind: "string",
      value: "PATH",
      help: "The mount of the kubernetes auth method.",
      default: "auth/kubernetes",
    },
    "agent-namespace": { kind: "string", value: "PATH", help: "The Strongroom namespace of agents that name none." },
    "agent-image": { kind: "string", value: "IMAGE", help: "The container image of the agent." },
    "agent-requests-cpu": quantity("CPU request", "25m"),
    "agent-requests-mem": quantity("memory request", "96Mi"),
    "agent-requests-ephemeral": quantity("storage request", "none"),
    "agent-limits-cpu": quantity("CPU limit", "500m"),
    "agent-limits-mem": quantity("memory limit", "256Mi"),
    "agent-limits-ephemeral": quantity("storage limit", "none"),
    "platform-user": {
      kind: "switch",
      help: "Leave the agent's user and group to the platform, as OpenShift requires.",
    },
    listen: { kind: "string", value: "HOST:PORT", help: "The address of the webhook.", default: ":8443" },
    name: {
      kind: "string",
      value: "NAME",
      help: "The name of the MutatingWebhookConfiguration, and of the Secret with the certificate.",
      default: "strongroom-injector",
    },
    namespace: {
      kind: "string",
      value: "NAME",
      help: "The Kubernetes namespace of that Secret.",
      default: "that of the pod or the context",
    },
    "certificate-ttl": {
      kind: "string",
      value: "DURATION",
      help: "Lifetime of the webhook's certificate. It is replaced after half of it.",
      default: "720h",
    },
    ...ACCESS_FLAGS,
    ...PROGRAM_FLAGS,
  },
  async run(context, { flags }) {
    requireLinux("strongroom kubernetes injector");
    const { address = "", "agent-image": image } = flags;
    if (!/^https?:$/.test(URL.parse(address)?.protocol ?? "")) {
      throw new LocalError("Give the address of Strongroom, such as -address=https://strongroom.secrets.svc:8200.");
    }
    if (!image) throw new LocalError("Give the image of the agent with -agent-image.");
    const certificateLifetimeMs = durationFlagMs("certificate-ttl", flags["certificate-ttl"] ?? "720h", LIFETIME);
    const { runInjector } = await import("@strongroom/kubernetes/injector");
    await runInjector({
      ...programOptions(context, flags),
      environment: context.environment,
      kubeconfig: flags.kubeconfig,
      context: flags.context,
      listenAddress: flags.listen || ":8443",
      name: flags.name || "strongroom-injector",
      namespace: flags.namespace || undefined,
      certificateLifetimeMs,
      image,
      assignsUser: flags["platform-user"],
      resources: {
        "requests-cpu": flags["agent-requests-cpu"],
        "requests-mem": flags["agent-requests-mem"],
        "requests-ephemeral": flags["agent-requests-ephemeral"],
        "limits-cpu": flags["agent-limits-cpu"],
        "limits-mem": flags["agent-limits-mem"],
        "limits-ephemeral": flags["agent-limits-ephemeral"],
      },
      caCertFile: flags["ca-cert"] || undefined,
      server: {
        address,
        authPath: flags["auth-path"] || "auth/kubernetes",
        namespace: flags["agent-namespace"] || undefined,
      },
    });
    return EXIT.ok;
  },
});
