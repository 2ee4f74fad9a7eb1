/** The chart as the release `strongroom` in the namespace `secrets` of a real control plane, with its pods as processes. */
import { execFile } from "node:child_process";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import type { ControlPlane } from "@strongroom/kubernetes/testing";
import { CHILD_ENVIRONMENT, freePort } from "@strongroom/network/testing";
import { present } from "@strongroom/runtime";
import { eventually } from "@strongroom/runtime/testing";
import { STRONGROOM } from "../../guarantees/server-process.ts";
import { tool } from "./kubernetes-clients.ts";
import { type Container, type Pod, PodProcess } from "./pod-processes.ts";

export const NAMESPACE = "secrets";
const root = resolve(import.meta.dirname, "../../..");
const run = promisify(execFile);
const PODS = { apiVersion: "v1", kind: "Pod", plural: "pods" };

/** Stands for `kubectl exec` and for the operator who answers its prompts. All else goes to the real kubectl. */
const KUBECTL = `
kubectl() {
  [ "$3" = exec ] || { "$REAL_KUBECTL" "$@"; return; }
  shift 3; [ "$1" != -it ] || shift
  local pod=$1; shift 3
  case "$*" in
    "operator init") sh $pod.sh "$@" | tee keys ;;
    "operator unseal") sed -n "s/^Unseal Key $share: //p" keys | sh $pod.sh "$@" ;;
    login*) sed -n "s/^Initial Root Token: //p" keys | sh $pod.sh "$@" ;;
    *) sh $pod.sh "$@" </dev/null ;;
  esac
}`;

export class Release {
  readonly plane: ControlPlane;
  readonly servers: PodProcess[] = [];
  readonly #folder: string;
  readonly #basePort: number;
  readonly #processes: PodProcess[] = [];

  constructor(plane: ControlPlane, basePort: number) {
    this.plane = plane;
    this.#folder = join(plane.folder, "release");
    this.#basePort = basePort;
    mkdirSync(this.#folder);
  }

  get rootToken(): string {
    return /^Initial Root Token: (.*)$/m.exec(readFileSync(join(this.#folder, "keys"), "utf8"))?.[1] ?? "";
  }

  /** Runs Helm, and returns all that it prints. */
  async helm(
    verb: "install" | "upgrade" | "uninstall",
    values: readonly string[] = [],
    name = "strongroom",
  ): Promise<string> {
    const chart = verb === "uninstall" ? [] : [join(root, "packaging/helm/strongroom")];
    const args = [verb, name, ...chart, `--namespace=${NAMESPACE}`, ...values.map((value) => `--set=${value}`)];
    const { stdout, stderr } = await run(await tool("helm"), args, { env: this.#environment() });
    return stderr + stdout;
  }

  async object<Item>(...args: readonly string[]): Promise<Item> {
    return JSON.parse(await this.plane.kubectl(["get", ...args, "--output=json"])) as Item;
  }

  /** Replaces the addresses of the servers. `own` is the number of the server that reads the text. */
  moveAddresses(text: string, own = 0): string {
    return text.replaceAll(
      /(?:strongroom-(\d)\.strongroom-internal\.secrets\.svc|strongroom\.secrets\.svc|\[::\]|127\.0\.0\.1):820(\d)/g,
      (_, pod: string | undefined, port: string) =>
        `127.0.0.1:${this.#basePort + 10 * Number(pod ?? own) + Number(port)}`,
    );
  }

  /** Starts the server of a pod that the StatefulSet has created. */
  async startServer(number: number): Promise<PodProcess> {
    const name = `strongroom-${number}`;
    let pod: Pod | undefined;
    await eventually(async () => {
      pod = present(await this.plane.api.get<Pod>(PODS, { namespace: NAMESPACE, name }), `${name} exists`);
    });
    const server = await this.start(present(pod, "it was read"), { move: (text) => this.moveAddresses(text, number) });
    const variables = Object.entries(server.environment).map(([key, value]) => `${key}='${value}'`);
    writeFileSync(
      join(this.#folder, `${name}.sh`),
      `exec env -i ${variables.join(" ")} '${process.execPath}' '${STRONGROOM}' "$@"`,
    );
    this.servers[number] = server;
    return server;
  }

  /** Starts a pod of a part. `listen` replaces the address of the webhook, or of the port for kubeseal. */
  async startPart(
    part: string,
    { listen = "", args = [] }: { listen?: string; args?: readonly string[] } = {},
  ): Promise<PodProcess> {
    const selector = `--selector=app.kubernetes.io/name=strongroom-${part}`;
    let pod: Pod | undefined;
    await eventually(async () => {
      pod = present(
        (await this.object<{ items: Pod[] }>("pods", "--all-namespaces", selector)).items[0],
        `${part} has a pod`,
      );
    });
    const found = present(pod, "it was read");
    const container = present(found.spec.containers[0], "a pod has a container");
    const health = `127.0.0.1:${await freePort()}`;
    const move = (text: string): string =>
      this.moveAddresses(
        text.replace(/(?:127\.0\.0\.1)?:(?:8080|8209)$/, health).replace(/=:(?:8443|8081)$/, `=${listen}`),
      );
    return this.start(found, { container: { ...container, args: [...(container.args ?? []), ...args] }, move });
  }

  /** Starts a container, by default the first. */
  start(
    pod: Pod,
    {
      container = pod.spec.containers[0],
      move,
    }: { container?: Container | undefined; move?: (text: string) => string },
  ): Promise<PodProcess> {
    const folder = join(this.#folder, pod.metadata.name);
    const placement = {
      plane: this.plane,
      folder,
      moveAddresses: move ?? ((text: string) => this.moveAddresses(text)),
    };
    const started = new PodProcess(pod, present(container, "the pod has this container"), placement);
    this.#processes.push(started);
    return started.start();
  }

  /** Runs commands in a shell. Meanwhile the servers' volumes and their conditions are kept current. */
  async shell(commands: string): Promise<string> {
    const env = { ...this.#environment(), REAL_KUBECTL: await tool("kubectl") };
    const done = new AbortController();
    const script = `set -eo pipefail\n${KUBECTL}\n${commands}`;
    const running = run("bash", ["-c", script], { cwd: this.#folder, env, timeout: 150_000 }).finally(() =>
      done.abort(),
    );
    const follow = async (): Promise<void> => {
      while (!done.signal.aborted)
        await Promise.all([sleep(500), ...this.servers.map((server) => this.#report(server))]);
    };
    const [{ stdout }] = await Promise.all([running, follow()]).catch((cause: unknown) => {
      throw new Error(`${String(cause)}\n${this.servers.map(({ log }) => log).join("\n")}`, { cause });
    });
    return stdout;
  }

  /** Runs a command of the command line with the root token. */
  asRoot(args: readonly string[], server = 1): Promise<string> {
    return present(this.servers[server], "the server runs").run(args, { VAULT_TOKEN: this.rootToken });
  }

  async stop(): Promise<void> {
    await Promise.all(this.#processes.map((one) => one.end("SIGKILL")));
  }

  async #report(server: PodProcess): Promise<void> {
    await server.syncVolumes();
    const conditions = [{ type: "Ready", status: (await server.passes("readinessProbe")) ? "True" : "False" }];
    const { name, namespace } = server.pod.metadata;
    await this.plane.api.patch(PODS, { name, namespace, subresource: "status" }, { status: { conditions } });
  }

  #environment(): NodeJS.ProcessEnv {
    return { ...CHILD_ENVIRONMENT, HOME: this.#folder, KUBECONFIG: this.plane.kubeconfig };
  }
}
