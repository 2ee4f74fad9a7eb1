/** Decides whether a pod gets the agent, and returns the JSON patch that adds it. */
import { SetupError } from "../cluster/errors.ts";
import { memberOf } from "../cluster/objects.ts";
import {
  HOME,
  READY_FILE,
  readAgentConfig,
  readServerVariables,
  type ServerDefaults,
  type Variable,
} from "./agent-config.ts";
import { awsIdentityOf, IMAGE_USER, readAttachments, readSecurityContext, sidecarProbe } from "./agent-container.ts";
import { CA_ANNOTATION, CA_FILE, trustMetadata } from "./agent-trust.ts";
import { ANNOTATION_PREFIX, Annotations, isUrl, refuse } from "./annotations.ts";
import { type Container, containersOf, type Pod, type Volume, type VolumeMount } from "./pod.ts";
import { checkSignalling, RELOAD_PREFIX, type ReloadParts } from "./reload.ts";
import { type ResourceDefaults, readResources } from "./resources.ts";
import { defaultFolder, readSecretFiles } from "./secret-files.ts";
import { chosenContainers } from "./token-file.ts";

export interface InjectionSettings {
  /** The injector's name, by which it finds the pods that have its CA. */
  readonly name: string;
  readonly image: string;
  readonly server: ServerDefaults;
  /** True if the platform gives each container its user and group, as OpenShift does. */
  readonly assignsUser: boolean;
  readonly resources?: ResourceDefaults | undefined;
}

/** An operation of RFC 6902. `add` replaces a member that exists. */
export interface PatchOperation {
  readonly op: "add";
  readonly path: string;
  readonly value: unknown;
}

/** The part of the agent's container that depends on the source of its configuration. */
interface Setup {
  readonly folders: readonly string[];
  readonly args: readonly string[];
  readonly env: readonly object[];
  readonly mounts: readonly VolumeMount[];
  readonly volumes: readonly Volume[];
  /** The CA that the agent gets from the injector. */
  readonly caCert: string | undefined;
  /** A further file of the agent's configuration. */
  readonly moreConfig?: object;
  readonly sendsSignals?: boolean;
}

const INJECT_LABEL = "strongroom.io/inject";
const CONFIG_ANNOTATION = "strongroom.io/agent-config";
const FILES_FOLDER = "/vault/injector";
/** The names of Vault's injector, which policies and dashboards know. */
const NAMES = { sidecar: "vault-agent", init: "vault-agent-init" } as const;
/** Linux starts no program with a variable above 128 KiB. */
const VARIABLE_BYTES_MAX = 120 * 1024;
/** Vault's injector gives its agent these, and templates read them with `env`. */
const POD_VARIABLES: readonly Variable[] = Object.entries({
  NAMESPACE: "metadata.namespace",
  HOST_IP: "status.hostIP",
  POD_IP: "status.podIP",
}).map(([name, fieldPath]) => ({ name, valueFrom: { fieldRef: { fieldPath } } }));

/**
 * Returns undefined if the pod asks for no agent or has one. `warn` gets a note on each annotation that the pod can do
 * without. Throws `SetupError` if the others cannot be followed.
 */
export function patchFor(
  pod: Pod,
  settings: InjectionSettings,
  warn?: (message: string) => void,
): readonly PatchOperation[] | undefined {
  const annotations = new Annotations(pod.metadata?.annotations);
  if (!needsAgent(annotations, pod)) return undefined;
  const isSidecar = annotations.boolean("agent-pre-populate-only") !== true;
  const holdsApplication = annotations.boolean("agent-pre-populate") ?? true;
  if (!isSidecar && !holdsApplication) refuse("agent-pre-populate", "cannot be false with agent-pre-populate-only");
  const image = readImage(annotations);
  const reloads = new Annotations(pod.metadata?.annotations, RELOAD_PREFIX);
  const { accountToken, ...attached } = readAttachments(annotations, pod);
  const configMap = annotations.text("agent-configmap");
  const setup =
    configMap === undefined
      ? fromAnnotations(annotations, pod, {
          ...settings,
          isSidecar,
          accountToken,
          reloads,
          hasShell: image !== undefined,
        })
      : fromConfigMap(annotations, configMap, { ...settings, isSidecar });
  const aws = annotations.raw("auth-type")?.toLowerCase() === "aws" ? awsIdentityOf(pod) : { env: [], mounts: [] };
  const proxy = annotations.checked(
    "proxy-address",
    (text) => isUrl(text) || isUrl(`http://${text}`),
    "the URL of a proxy",
  );
  const shared = setup.folders.map((mountPath, i) => ({
    name: i === 0 ? "vault-secrets" : `vault-secrets-${i}`,
    mountPath,
  }));
  const files = filesFor(setup, settings.name);
  const own = [{ name: "vault-home", mountPath: HOME }, ...shared];
  const agent = {
    name: isSidecar ? NAMES.sidecar : NAMES.init,
    image: image ?? settings.image,
    command: ["strongroom"],
    args: ["agent", ...setup.args, ...(isSidecar ? [] : ["-exit-after-auth"])],
    env: [
      { name: "HOME", value: HOME },
      ...POD_VARIABLES,
      ...(proxy ? [{ name: "HTTPS_PROXY", value: proxy }] : []),
      ...setup.env,
      ...files.env,
      ...aws.env,
      // The application usually runs as another user, and only the pod has the folder.
      { name: "STRONGROOM_AGENT_PERMS", value: "0644" },
    ],
    volumeMounts: withoutRepeats([...own, ...setup.mounts, ...files.mounts, ...aws.mounts, ...attached.mounts]),
    resources: readResources(annotations, settings.resources),
    securityContext: readSecurityContext(annotations, pod, settings),
    terminationMessagePolicy: "FallbackToLogsOnError",
    // The kubelet stops such an init container after the others have ended, so a Job completes.
    ...(isSidecar && { restartPolicy: "Always", ...sidecarProbe({ holdsApplication }) }),
  };
  if (setup.sendsSignals) {
    const imageUser = settings.assignsUser ? undefined : IMAGE_USER;
    checkSignalling(pod, agent.securityContext?.runAsUser ?? pod.spec.securityContext?.runAsUser ?? imageUser);
  }
  const sharesProcesses = annotations.boolean("agent-share-process-namespace") || setup.sendsSignals;
  if (sharesProcesses && pod.spec.shareProcessNamespace === false) {
    refuse("agent-share-process-namespace", "contradicts the pod's shareProcessNamespace");
  }
  const { inits, containers } = withFolders(annotations, pod, shared);
  const inMemory = own.map(({ name }) => ({ name, emptyDir: { medium: "Memory" } }));
  const volumes = [...inMemory, ...setup.volumes, ...files.volumes, ...attached.volumes];
  const taken = volumes.find(({ name }) => pod.spec.volumes?.some((volume) => volume.name === name));
  if (taken !== undefined)
    throw new SetupError(`the agent needs the volume name ${taken.name}: rename the pod's volume`);
  const status = { [`${ANNOTATION_PREFIX}agent-inject-status`]: "injected" };
  const changes = {
    "/spec/initContainers": annotations.boolean("agent-init-first") ? [agent, ...inits] : [...inits, agent],
    "/spec/containers": containers,
    "/spec/volumes": [...(pod.spec.volumes ?? []), ...volumes],
    "/metadata/annotations": { ...pod.metadata?.annotations, ...files.annotations, ...status },
    ...(files.labels && { "/metadata/labels": { ...pod.metadata?.labels, ...files.labels } }),
    ...(sharesProcesses && { "/spec/shareProcessNamespace": true }),
  };
  for (const message of warningsOf(annotations, reloads)) warn?.(message);
  return Object.entries(changes).map(([path, value]) => ({ op: "add", path, value }));
}

function needsAgent(annotations: Annotations, pod: Pod): boolean {
  const label = memberOf(pod.metadata?.labels, INJECT_LABEL);
  if (label !== undefined && label !== "true" && label !== "false") {
    throw new SetupError(`the label ${INJECT_LABEL} must be true or false`);
  }
  const annotated = annotations.boolean("agent-inject");
  if (label !== undefined && annotated === (label === "false")) {
    refuse("agent-inject", `contradicts the label ${INJECT_LABEL}`);
  }
  if (!(annotated ?? label === "true")) return false;
  const existing = containersOf(pod).find(({ name }) => name === NAMES.sidecar || name === NAMES.init);
  // The status alone proves nothing: it may have been copied with the other annotations of a running pod.
  if (annotations.text("agent-inject-status") === "injected") return existing === undefined;
  if (existing !== undefined)
    throw new SetupError(`the agent needs the name of the container ${existing.name}: rename it`);
  return true;
}

/** Throws `SetupError` for an annotation that was not read and without which the agent may not work. */
function warningsOf(annotations: Annotations, reloads: Annotations): string[] {
  for (const key of ["agent-json-patch", "agent-init-json-patch"]) {
    if (!/^(?:\[\s*\])?$/.test(annotations.text(key)?.trim() ?? "")) refuse(key, "is not supported");
  }
  return [annotations, reloads].flatMap((some) => {
    for (const key of some.unread()) some.warn(key, "has no effect in this pod");
    return some.warnings;
  });
}

function readImage(annotations: Annotations): string | undefined {
  const image = annotations.text("agent-image");
  if (!/(?:^|\/)(?:vault|vault-enterprise|openbao)(?:[:@]|$)/.test(image ?? "")) return image;
  annotations.warn("agent-image", "is not an image of Strongroom, so the agent gets the default one");
  return undefined;
}

function fromAnnotations(
  annotations: Annotations,
  pod: Pod,
  parts: InjectionSettings & ReloadParts & { readonly accountToken: string | undefined },
): Setup {
  const files = readSecretFiles(annotations, pod, parts);
  const { config, caCert } = readAgentConfig(annotations, { ...parts, files });
  // The kubelet would expand `$(NAME)` in plain text.
  const value = Buffer.from(JSON.stringify(config)).toString("base64");
  if (value.length > VARIABLE_BYTES_MAX) {
    throw new SetupError("the templates exceed 90 KiB: mount them as files, or use agent-configmap");
  }
  const env = [{ name: "STRONGROOM_AGENT_CONFIG", value }];
  const sendsSignals = files.templates.some(({ signal }) => signal !== undefined);
  return { folders: files.folders, args: [], env, mounts: [], volumes: [], caCert, sendsSignals };
}

/** The agent reads either files or a variable, so a sidecar gets its `ready_file` as a second file. */
function fromConfigMap(
  annotations: Annotations,
  name: string,
  { server, isSidecar }: InjectionSettings & { readonly isSidecar: boolean },
): Setup {
  const setup = {
    folders: [defaultFolder(annotations)],
    args: [`-config=/vault/configs/${isSidecar ? "config.hcl" : "config-init.hcl"}`],
    ...readServerVariables(annotations, server),
    mounts: [{ name: "vault-config", mountPath: "/vault/configs", readOnly: true }],
    volumes: [{ name: "vault-config", configMap: { name } }],
  };
  if (!isSidecar) return setup;
  const args = [...setup.args, `-config=${FILES_FOLDER}/ready.json`];
  return { ...setup, args, moreConfig: { ready_file: READY_FILE } };
}

/** Gives the agent files from annotations of the pod. Unlike a variable, these follow a change while the pod runs. */
function filesFor({ caCert, moreConfig }: Setup, injector: string) {
  const trust = caCert === undefined ? undefined : trustMetadata(injector, caCert);
  const items = [
    ...(trust ? [{ path: CA_FILE, annotation: CA_ANNOTATION }] : []),
    ...(moreConfig ? [{ path: "ready.json", annotation: CONFIG_ANNOTATION }] : []),
  ].map(({ path, annotation }) => ({ path, fieldRef: { fieldPath: `metadata.annotations['${annotation}']` } }));
  const name = "vault-injector";
  return {
    env: trust ? [{ name: "STRONGROOM_CACERT", value: `${FILES_FOLDER}/${CA_FILE}` }] : [],
    mounts: items.length === 0 ? [] : [{ name, mountPath: FILES_FOLDER, readOnly: true }],
    volumes: items.length === 0 ? [] : [{ name, downwardAPI: { items } }],
    annotations: { ...trust?.annotations, ...(moreConfig && { [CONFIG_ANNOTATION]: JSON.stringify(moreConfig) }) },
    labels: trust?.labels,
  };
}

/** Mounts the shared folders in the chosen containers, and in all init containers, as Vault's injector does. */
function withFolders(
  annotations: Annotations,
  pod: Pod,
  shared: readonly VolumeMount[],
): { readonly inits: Container[]; readonly containers: Container[] } {
  const key = "agent-inject-containers";
  const chosen = chosenContainers(annotations);
  if (chosen?.some((name) => name !== "" && !containersOf(pod).some((container) => container.name === name))) {
    annotations.warn(key, "names a container that the pod does not have");
  }
  const share = (container: Container, isInit: boolean): Container => {
    const { volumeMounts = [] } = container;
    const taken = shared.find(({ mountPath }) => volumeMounts.some((mount) => mount.mountPath === mountPath));
    if (chosen?.includes(container.name) === false && (!isInit || taken !== undefined)) return container;
    if (taken !== undefined) {
      refuse("secret-volume-path", `must differ from ${taken.mountPath}, which ${container.name} mounts`);
    }
    return { ...container, volumeMounts: [...volumeMounts, ...shared] };
  };
  return {
    inits: (pod.spec.initContainers ?? []).map((one) => share(one, true)),
    containers: pod.spec.containers.map((one) => share(one, false)),
  };
}

/** Keeps the first mount of each path. */
function withoutRepeats(mounts: readonly VolumeMount[]): readonly VolumeMount[] {
  return mounts.filter((mount, i) => mounts.findIndex(({ mountPath }) => mountPath === mount.mountPath) === i);
}
