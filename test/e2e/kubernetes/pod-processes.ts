/**
 * Does a kubelet's work for tests: runs a container of a pod as a process, with its arguments, variables and volumes.
 * Mount paths move to a folder, and names and ports move to loopback, wherever they occur in that text.
 */

import { type ChildProcess, execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import type { ControlPlane } from "@strongroom/kubernetes/testing";
import { HttpClient } from "@strongroom/network/http";
import { CHILD_ENVIRONMENT } from "@strongroom/network/testing";
import { STRONGROOM } from "../../guarantees/server-process.ts";
import { WITHOUT_METADATA_SERVERS } from "../../services/metadata-servers.ts";

type TextMap = Readonly<Record<string, string>>;

interface Probe {
  readonly httpGet?: { readonly path: string; readonly port: string | number; readonly scheme: string };
  readonly exec?: { readonly command: readonly string[] };
}

export interface Container {
  readonly name: string;
  readonly args?: readonly string[];
  readonly env?: readonly {
    readonly name: string;
    readonly value?: string;
    readonly valueFrom?: { readonly fieldRef?: { readonly fieldPath: string } };
  }[];
  readonly ports?: readonly { readonly name: string; readonly containerPort: number }[];
  readonly volumeMounts?: readonly { readonly name: string; readonly mountPath: string }[];
  readonly restartPolicy?: string;
  readonly startupProbe?: Probe;
  readonly livenessProbe?: Probe;
  readonly readinessProbe?: Probe;
}

interface Volume {
  readonly name: string;
  readonly configMap?: { readonly name: string };
  readonly secret?: { readonly secretName: string; readonly items?: readonly { readonly key: string }[] };
  readonly projected?: object;
  readonly hostPath?: { readonly path: string; readonly type: string };
  readonly downwardAPI?: {
    readonly items: readonly { readonly path: string; readonly fieldRef: { readonly fieldPath: string } }[];
  };
}

export interface Pod {
  readonly metadata: {
    readonly name: string;
    readonly namespace: string;
    readonly uid: string;
    readonly annotations?: TextMap;
  };
  readonly spec: {
    readonly serviceAccountName: string;
    readonly containers: readonly Container[];
    readonly initContainers?: readonly Container[];
    readonly volumes?: readonly Volume[];
  };
}

export interface Placement {
  readonly plane: ControlPlane;
  /** Holds the pod's volumes, each under its name. */
  readonly folder: string;
  /** Replaces the names and ports in a text. */
  readonly moveAddresses: (text: string) => string;
}

const CONFIG_VARIABLE = "STRONGROOM_AGENT_CONFIG";

export class PodProcess {
  /** All that the container has printed. */
  log = "";
  readonly pod: Pod;
  readonly #container: Container;
  readonly #placement: Placement;
  #environment: Record<string, string> = {};
  #child: ChildProcess | undefined;
  #exited: Promise<unknown> = Promise.resolve();

  constructor(pod: Pod, container: Container, placement: Placement) {
    this.pod = pod;
    this.#container = container;
    this.#placement = placement;
  }

  get environment(): TextMap {
    return this.#environment;
  }

  get isRunning(): boolean {
    return this.#child?.exitCode === null && this.#child.signalCode === null;
  }

  /** Returns the place of a path of the container. */
  path(text: string): string {
    const mounts = this.#container.volumeMounts ?? [];
    return text.replaceAll(/(?<![\w/.])\/[\w./-]+/g, (path) => {
      const mount = mounts.find(({ mountPath }) => `${path}/`.startsWith(`${mountPath}/`));
      return mount ? join(this.#placement.folder, mount.name, path.slice(mount.mountPath.length)) : path;
    });
  }

  async start(): Promise<this> {
    const { plane, folder } = this.#placement;
    const { name, namespace } = this.pod.metadata;
    await this.syncVolumes();
    const expand = (text: string): string => this.#move(text.replaceAll("$(POD_NAME)", name));
    const fieldOf = (path = ""): string =>
      path === "metadata.namespace" ? namespace : path.endsWith("IP") ? "127.0.0.1" : name;
    const variables = (this.#container.env ?? []).map(
      ({ name: key, valueFrom, value = fieldOf(valueFrom?.fieldRef?.fieldPath) }) => [
        key,
        key === CONFIG_VARIABLE ? this.#move(Buffer.from(value, "base64").toString()) : expand(value),
      ],
    );
    this.#environment = {
      ...CHILD_ENVIRONMENT,
      ...WITHOUT_METADATA_SERVERS,
      HOME: join(folder, "tmp"),
      KUBECONFIG: await plane.kubeconfigOf({ namespace, name: this.pod.spec.serviceAccountName }),
      ...Object.fromEntries(variables),
    };
    const args = (this.#container.args ?? []).map(expand);
    const child = spawn(process.execPath, [STRONGROOM, ...args], { env: this.#environment });
    const kill = (): void => void child.kill("SIGKILL");
    process.once("exit", kill);
    this.#child = child;
    this.#exited = once(child, "close").finally(() => process.off("exit", kill));
    for (const stream of [child.stdout, child.stderr]) {
      stream.on("data", (data: Buffer) => {
        this.log += data.toString();
      });
    }
    return this;
  }

  /** Writes the current contents of ConfigMaps and Secrets, and a token of the service account. */
  async syncVolumes(): Promise<void> {
    for (const volume of this.pod.spec.volumes ?? []) {
      const directory = join(this.#placement.folder, volume.name);
      mkdirSync(directory, { recursive: true });
      if (volume.projected && existsSync(join(directory, "token"))) continue;
      const files = await this.#filesOf(volume);
      if (files === undefined) continue;
      for (const name of readdirSync(directory)) if (!files.has(name)) rmSync(join(directory, name));
      for (const [name, text] of files) {
        const path = join(directory, name);
        if (!existsSync(path) || readFileSync(path, "utf8") !== text) writeFileSync(path, text);
      }
    }
  }

  async passes(kind: "startupProbe" | "livenessProbe" | "readinessProbe"): Promise<boolean> {
    const { httpGet, exec } = this.#container[kind] ?? {};
    if (exec !== undefined)
      return this.run(exec.command.slice(1)).then(
        () => true,
        () => false,
      );
    if (httpGet === undefined) throw new Error(`${this.#container.name} has no ${kind}`);
    const port = this.#container.ports?.find(({ name }) => name === httpGet.port)?.containerPort ?? httpGet.port;
    const url = `${httpGet.scheme.toLowerCase()}://${this.#placement.moveAddresses(`127.0.0.1:${port}`)}${httpGet.path}`;
    const client = new HttpClient();
    const response = await client
      .send({ method: "GET", url, tls: { insecure: true }, signal: AbortSignal.timeout(10_000) })
      .catch(() => undefined);
    client.close();
    return response !== undefined && response.status < 400;
  }

  /** Runs `strongroom` in the container, and returns its output. */
  async run(args: readonly string[], variables: TextMap = {}): Promise<string> {
    const command = [STRONGROOM, ...args.map((arg) => this.path(arg))];
    return (await promisify(execFile)(process.execPath, command, { env: { ...this.#environment, ...variables } }))
      .stdout;
  }

  /** Returns the exit code, after sending `signal` if one is given. */
  async end(signal?: NodeJS.Signals): Promise<number | null | undefined> {
    if (signal !== undefined) this.#child?.kill(signal);
    await this.#exited;
    return this.#child?.exitCode;
  }

  #move(text: string): string {
    return this.#placement.moveAddresses(this.path(text));
  }

  async #filesOf({
    configMap,
    secret,
    projected,
    downwardAPI,
    hostPath,
  }: Volume): Promise<Map<string, string> | undefined> {
    const { plane } = this.#placement;
    const { namespace } = this.pod.metadata;
    if (hostPath?.type === "Directory")
      return new Map(readdirSync(hostPath.path).map((name) => [name, readFileSync(join(hostPath.path, name), "utf8")]));
    if (projected)
      return new Map([["token", await plane.tokenOf({ namespace, name: this.pod.spec.serviceAccountName })]]);
    const annotation = (fieldPath: string): string =>
      this.pod.metadata.annotations?.[fieldPath.split("'")[1] ?? ""] ?? "";
    if (downwardAPI)
      return new Map(downwardAPI.items.map(({ path, fieldRef }) => [path, this.#move(annotation(fieldRef.fieldPath))]));
    const name = configMap?.name ?? secret?.secretName;
    if (name === undefined) return undefined;
    const resource = { apiVersion: "v1", kind: "", plural: configMap ? "configmaps" : "secrets" };
    const { data = {} } = (await plane.api.get<{ data?: TextMap }>(resource, { namespace, name })) ?? {};
    const entries = Object.entries(data).filter(([key]) => secret?.items?.some((item) => item.key === key) ?? true);
    return new Map(entries.map(([key, value]) => [key, configMap ? this.#move(value) : atob(value)]));
  }
}
