/** The agent's container: its probe, resources, user, and the volumes that annotations give it. */
import { READY_FILE } from "./agent-config.ts";
import { type Annotations, refuse } from "./annotations.ts";
import { containersOf, type Pod, type Volume, type VolumeMount } from "./pod.ts";

/** What the agent's container gets beside its own volumes. */
export interface Attachments {
  readonly mounts: readonly VolumeMount[];
  readonly volumes: readonly Volume[];
  /** The path of the service account's token, if one is mounted. */
  readonly accountToken: string | undefined;
}

const ACCOUNT_FOLDER = "/var/run/secrets/kubernetes.io/serviceaccount";
const NAMED_ACCOUNT_FOLDER = "/var/run/secrets/vault.hashicorp.com/serviceaccount";
const SECRET_VOLUMES = [
  { key: "tls-secret", name: "vault-tls-secrets", mountPath: "/vault/tls" },
  { key: "agent-extra-secret", name: "extra-secrets", mountPath: "/vault/custom" },
] as const;
/** The user of the image. */
const IMAGE_USER = 10_001;
const ID_RANGE = { min: 0, max: 2 ** 31 - 1 };
/** The memory limit leaves room for the probe, which is a second process. */
const DEFAULT_RESOURCES = { requests: { cpu: "25m", mem: "96Mi" }, limits: { cpu: "500m", mem: "256Mi" } };
const RESOURCE_NAMES = { cpu: "cpu", mem: "memory", ephemeral: "ephemeral-storage" };

/** Throws `SetupError`. */
export function readAttachments(annotations: Annotations, pod: Pod): Attachments {
  const volumes: Volume[] = [];
  const mounts = copiedMounts(annotations, pod).filter(({ mountPath }) => mountPath !== ACCOUNT_FOLDER);
  for (const { key, name, mountPath } of SECRET_VOLUMES) {
    const secretName = annotations.text(key);
    if (secretName === undefined) continue;
    volumes.push({ name, secret: { secretName } });
    mounts.push({ name, mountPath, readOnly: true });
  }
  const key = "agent-service-account-token-volume-name";
  const name = annotations.text(key);
  if (name === undefined) {
    const mount = mountsOf(pod).find(({ mountPath }) => mountPath === ACCOUNT_FOLDER);
    return { volumes, mounts: mount ? [...mounts, mount] : mounts, accountToken: mount && `${ACCOUNT_FOLDER}/token` };
  }
  const volume = pod.spec.volumes?.find((one) => one.name === name) ?? refuse(key, "names no volume of the pod");
  const file = volume.projected?.sources?.find((source) => source.serviceAccountToken)?.serviceAccountToken?.path;
  mounts.push({ name, mountPath: NAMED_ACCOUNT_FOLDER, readOnly: true });
  return { volumes, mounts, accountToken: `${NAMED_ACCOUNT_FOLDER}/${file ?? "token"}` };
}

function copiedMounts(annotations: Annotations, pod: Pod): readonly VolumeMount[] {
  const key = "agent-copy-volume-mounts";
  const name = annotations.text(key);
  if (name === undefined) return [];
  const container = containersOf(pod).find((one) => one.name === name) ?? refuse(key, "names no container of the pod");
  return container.volumeMounts ?? [];
}

function mountsOf(pod: Pod): readonly VolumeMount[] {
  return containersOf(pod).flatMap(({ volumeMounts = [] }) => volumeMounts);
}

/** Returns the variables and the token that the webhook of EKS has given the pod's first container. */
export function awsIdentityOf(pod: Pod): { readonly env: readonly object[]; readonly mounts: readonly VolumeMount[] } {
  const { env = [], volumeMounts = [] } = pod.spec.containers[0] ?? {};
  return {
    env: env.filter(({ name }) => name.startsWith("AWS_")),
    mounts: volumeMounts.filter(({ mountPath }) => mountPath.endsWith("eks.amazonaws.com/serviceaccount")),
  };
}

/** An empty annotation removes the default. The API server checks the quantities. */
export function readResources(annotations: Annotations): object {
  const read = (bound: "requests" | "limits"): object => {
    const defaults: Readonly<Record<string, string>> = DEFAULT_RESOURCES[bound];
    const entries = Object.entries(RESOURCE_NAMES).map(([short, name]) => {
      const key = `agent-${bound}-${short}`;
      annotations.checked(
        key,
        (text) => /^\d[\d.]{0,18}(?:[mkMGT]|[KMGT]i)?$/.test(text),
        "a quantity such as 250m or 64Mi",
      );
      return [name, (annotations.raw(key) ?? defaults[short]) || undefined] as const;
    });
    return Object.fromEntries(entries);
  };
  return { requests: read("requests"), limits: read("limits") };
}

/** Returns a context that restricted Pod Security accepts. With `assignsUser` the platform chooses user and group. */
export function readSecurityContext(
  annotations: Annotations,
  pod: Pod,
  { assignsUser }: { readonly assignsUser: boolean },
): object | undefined {
  const fallback = assignsUser ? undefined : IMAGE_USER;
  let runAsUser = annotations.integer("agent-run-as-user", ID_RANGE) ?? fallback;
  const runAsGroup = annotations.integer("agent-run-as-group", ID_RANGE) ?? fallback;
  if (annotations.boolean("agent-run-as-same-user")) {
    runAsUser = pod.spec.containers[0]?.securityContext?.runAsUser ?? pod.spec.securityContext?.runAsUser;
    if (!runAsUser) refuse("agent-run-as-same-user", "needs a runAsUser other than 0 for the first container");
  }
  if (annotations.boolean("agent-set-security-context") === false) return undefined;
  return {
    runAsUser,
    runAsGroup,
    runAsNonRoot: runAsUser !== 0,
    allowPrivilegeEscalation: false,
    readOnlyRootFilesystem: true,
    capabilities: { drop: ["ALL"] },
    seccompProfile: { type: "RuntimeDefault" },
  };
}

/** The kubelet starts the next container when a startup probe has passed. A readiness probe holds up none. */
export function sidecarProbe({ holdsApplication }: { readonly holdsApplication: boolean }): object {
  const probe = { exec: { command: ["strongroom", "agent", "ready", READY_FILE] }, timeoutSeconds: 10 };
  return holdsApplication
    ? { startupProbe: { ...probe, periodSeconds: 1, failureThreshold: 600 } }
    : { readinessProbe: { ...probe, periodSeconds: 10 } };
}
