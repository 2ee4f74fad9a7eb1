/** The agent's container: its probe, user, and the volumes that annotations give it. */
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
export const IMAGE_USER = 10_001;
const ID_RANGE = { min: 0, max: 2 ** 31 - 1 };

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
    const accounts = mountsOf(pod).filter(({ mountPath }) => mountPath.includes("serviceaccount"));
    const mount = accounts.find(({ mountPath }) => mountPath === ACCOUNT_FOLDER) ?? accounts[0];
    return { volumes, mounts: mount ? [...mounts, mount] : mounts, accountToken: mount && `${mount.mountPath}/token` };
  }
  const volume = pod.spec.volumes?.find((one) => one.name === name) ?? refuse(key, "names no volume of the pod");
  const file = volume.projected?.sources?.find((source) => source.serviceAccountToken)?.serviceAccountToken?.path;
  // Vault's injector mounts the volume where the application has it, so a login's `path` may point there.
  const known = mountsOf(pod).find((mount) => mount.name === name)?.mountPath ?? NAMED_ACCOUNT_FOLDER;
  for (const mountPath of [NAMED_ACCOUNT_FOLDER, known]) mounts.push({ name, mountPath, readOnly: true });
  return { volumes, mounts, accountToken: `${NAMED_ACCOUNT_FOLDER}/${file ?? "token"}` };
}

function copiedMounts(annotations: Annotations, pod: Pod): readonly VolumeMount[] {
  const key = "agent-copy-volume-mounts";
  const name = annotations.text(key);
  if (name === undefined) return [];
  const container = containersOf(pod).find((one) => one.name === name);
  if (container === undefined) annotations.warn(key, "names no container of the pod");
  return container?.volumeMounts ?? [];
}

function mountsOf(pod: Pod): readonly VolumeMount[] {
  return containersOf(pod).flatMap(({ volumeMounts = [] }) => volumeMounts);
}

/** Returns the variables and the token that the webhook of EKS has given the first container that has any. */
export function awsIdentityOf(pod: Pod): { readonly env: readonly object[]; readonly mounts: readonly VolumeMount[] } {
  const isAws = ({ name }: { readonly name: string }): boolean => name.startsWith("AWS_");
  const { env = [], volumeMounts = [] } = pod.spec.containers.find((one) => one.env?.some(isAws)) ?? {};
  return {
    env: env.filter(isAws),
    mounts: volumeMounts.filter(({ mountPath }) => mountPath.endsWith("eks.amazonaws.com/serviceaccount")),
  };
}

/** Returns a context that restricted Pod Security accepts. With `assignsUser` the platform chooses user and group. */
export function readSecurityContext(
  annotations: Annotations,
  pod: Pod,
  { assignsUser }: { readonly assignsUser: boolean },
): { readonly runAsUser: number | undefined; readonly [setting: string]: unknown } | undefined {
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
