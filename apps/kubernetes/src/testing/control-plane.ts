/** A real etcd, API server and controller manager on loopback. Starting them is expensive: use one for a whole file. */
import { execFile } from "node:child_process";
import { readFile, rm, writeFile } from "node:fs/promises";
import { join, resolve } from "node:path";
import { promisify } from "node:util";
import { type Identity, issue, type RunningService, SERVICE_PASSWORD, startService } from "@strongroom/network/testing";
import { eventually, until } from "@strongroom/runtime/testing";
import type { Access } from "../cluster/access.ts";
import { KubeApi } from "../cluster/kube-api.ts";
import type { ObjectName } from "../cluster/objects.ts";

export interface ControlPlaneOptions {
  /** The controllers of the controller manager, such as `garbagecollector`. Without any it does not run. */
  readonly controllers?: readonly string[];
  /** Further flags of the API server. */
  readonly flags?: readonly string[];
  /** The path of a snapshot of etcd to begin with. */
  readonly snapshot?: string;
}

const KUBECTL_SCRIPT = resolve(import.meta.dirname, "../../../../test/programs/kubectl.sh");
const run = promisify(execFile);

export class ControlPlane {
  /** A client with the rights of the administrator. */
  readonly api: KubeApi;
  readonly url: string;
  /** The server's self-signed certificate and its key. It also certifies clients. */
  readonly identity: Identity;
  /** The administrator's kubeconfig. */
  readonly kubeconfig: string;
  readonly folder: string;
  readonly #service: RunningService;
  #kubectl: Promise<string> | undefined;

  private constructor(service: RunningService, identity: Identity) {
    this.#service = service;
    this.identity = identity;
    this.folder = service.folder;
    this.url = `https://127.0.0.1:${service.port}`;
    this.kubeconfig = join(service.folder, "kubeconfig");
    this.api = administrator(service.port, identity);
  }

  static async start({ controllers = [], flags = [], snapshot = "" }: ControlPlaneOptions = {}): Promise<ControlPlane> {
    const identity = issue("kubernetes");
    const files = {
      "tls.crt": identity.cert,
      "tls.key": identity.key,
      controllers: controllers.join(","),
      flags: flags.join("\n"),
      snapshot,
    };
    const service = await startService("kubernetes", (port) => checkReady(administrator(port, identity)), files);
    return new ControlPlane(service, identity);
  }

  /** Runs the real kubectl as the administrator, and returns its output. Rejects if it fails. */
  async kubectl(args: readonly string[], input = ""): Promise<string> {
    this.#kubectl ??= run(KUBECTL_SCRIPT).then(({ stdout }) => stdout.trim());
    const common = [`--kubeconfig=${this.kubeconfig}`, `--cache-dir=${join(this.folder, "cache")}`];
    const running = run(await this.#kubectl, [...common, ...args]);
    // A command that reads no input may have ended already.
    running.child.stdin?.on("error", () => {}).end(input);
    return (await running).stdout;
  }

  /** Returns a token of a service account, by default for the API server. */
  async tokenOf(account: ObjectName, audiences: readonly string[] = []): Promise<string> {
    const path = ["api", "v1", "namespaces", account.namespace ?? "default", "serviceaccounts", account.name, "token"];
    const body = { spec: { audiences } };
    return (await this.api.call<{ status: { token: string } }>({ method: "POST", path, body })).status.token;
  }

  /** Writes a kubeconfig with the rights and the namespace of a service account, and returns its path. */
  async kubeconfigOf(account: ObjectName): Promise<string> {
    const path = join(this.folder, `${account.namespace}.${account.name}.kubeconfig`);
    const config = {
      clusters: [{ name: "test", cluster: { server: this.url, "certificate-authority": "tls.crt" } }],
      users: [{ name: "account", user: { token: await this.tokenOf(account) } }],
      contexts: [{ name: "test", context: { cluster: "test", user: "account", namespace: account.namespace } }],
      "current-context": "test",
    };
    await writeFile(path, JSON.stringify(config));
    return path;
  }

  /** Ends the API server with SIGKILL, runs `meanwhile`, and resolves when a new one is ready. */
  async killApiServer(meanwhile?: () => Promise<unknown>): Promise<void> {
    const hold = join(this.folder, "hold");
    await writeFile(hold, "");
    process.kill(Number(await readFile(join(this.folder, "apiserver.pid"), "utf8")), "SIGKILL");
    const isAway = (): Promise<boolean> =>
      checkReady(this.api).then(
        () => false,
        () => true,
      );
    try {
      await until(isAway);
      await meanwhile?.();
    } finally {
      await rm(hold);
    }
    await eventually(() => checkReady(this.api), { timeoutMs: 170_000 });
  }

  stop(): Promise<void> {
    return this.#service.stop();
  }
}

function administrator(port: number, { cert }: Identity): KubeApi {
  const server = { host: `https://127.0.0.1:${port}`, caCert: cert, token: SERVICE_PASSWORD };
  const access: Access = { namespace: "default", server: () => Promise.resolve(server), forget() {} };
  return new KubeApi(access);
}

/** The roles and the namespaces are the last things that a new API server creates. */
async function checkReady(api: KubeApi): Promise<void> {
  const paths = ["apis/rbac.authorization.k8s.io/v1/clusterrolebindings/system:discovery", "api/v1/namespaces/default"];
  for (const path of paths) await api.call({ method: "GET", path: path.split("/") });
}
