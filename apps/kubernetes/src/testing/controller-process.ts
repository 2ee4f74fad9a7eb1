/** The controller as a process, with a service account that has exactly the documented permissions. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { resolve } from "node:path";
import { CHILD_ENVIRONMENT, freePort } from "@strongroom/network/testing";
import { eventually, until } from "@strongroom/runtime/testing";
import { customResourceDefinitions } from "../controller/definitions.ts";
import type { ControlPlane } from "./control-plane.ts";

export const CONTROLLER_ACCOUNT = { namespace: "strongroom", name: "controller" } as const;

const rule = (group: string, resources: string, verbs: string): object => ({
  apiGroups: [group],
  resources: resources.split(" "),
  verbs: verbs.split(" "),
});

/** The rules of the ClusterRole, and of the Role in the controller's namespace. */
const CONTROLLER_RULES = {
  cluster: [
    rule("external-secrets.io", "externalsecrets secretstores clustersecretstores", "list watch"),
    rule("external-secrets.io", "externalsecrets", "patch"),
    rule("external-secrets.io", "externalsecrets/status secretstores/status clustersecretstores/status", "patch"),
    rule("external-secrets.io", "clusterexternalsecrets pushsecrets", "list watch"),
    rule("generators.external-secrets.io", "vaultdynamicsecrets passwords", "list watch"),
    rule("bitnami.com", "sealedsecrets", "list watch"),
    rule("bitnami.com", "sealedsecrets/status", "patch"),
    rule("", "secrets", "get list watch create update delete"),
    rule("", "configmaps", "get"),
    rule("", "namespaces", "list watch"),
    rule("", "serviceaccounts/token events", "create"),
    rule("apps", "deployments statefulsets daemonsets", "patch"),
  ],
  own: [rule("coordination.k8s.io", "leases", "get create update")],
};

const LAUNCHER = resolve(import.meta.dirname, "../../../../bin/strongroom");

/** Installs the definitions, the account and its roles. Returns the path of the account's kubeconfig. */
export async function installController(plane: ControlPlane): Promise<string> {
  const { namespace, name } = CONTROLLER_ACCOUNT;
  const post = (path: string, body: object) => plane.api.call({ method: "POST", path: path.split("/"), body });
  for (const crd of customResourceDefinitions())
    await post("apis/apiextensions.k8s.io/v1/customresourcedefinitions", crd);
  await post("api/v1/namespaces", { metadata: { name: namespace } });
  await post(`api/v1/namespaces/${namespace}/serviceaccounts`, { metadata: { name } });
  for (const [place, kind, rules] of [
    ["", "ClusterRole", CONTROLLER_RULES.cluster],
    [`/namespaces/${namespace}`, "Role", CONTROLLER_RULES.own],
  ] as const) {
    const path = `apis/rbac.authorization.k8s.io/v1${place}/${kind.toLowerCase()}`;
    await post(`${path}s`, { metadata: { name }, rules });
    const subjects = [{ kind: "ServiceAccount", namespace, name }];
    await post(`${path}bindings`, { metadata: { name }, roleRef: { kind, name }, subjects });
  }
  for (const path of [
    "external-secrets.io/v1/secretstores",
    "generators.external-secrets.io/v1alpha1/vaultdynamicsecrets",
  ]) {
    await eventually(() => plane.api.call({ method: "GET", path: ["apis", ...path.split("/")] }));
  }
  return plane.kubeconfigOf(CONTROLLER_ACCOUNT);
}

type Job = "controller" | "csi" | "injector" | "kms";

export class ControllerProcess {
  /** All that the process has printed. */
  log = "";
  readonly #child: ChildProcess;
  readonly #job: Job;
  readonly #port: number;
  readonly #exited: Promise<unknown>;

  private constructor(child: ChildProcess, job: Job, port: number) {
    this.#job = job;
    this.#child = child;
    this.#port = port;
    const kill = (): void => void child.kill("SIGKILL");
    process.once("exit", kill);
    this.#exited = once(child, "exit").finally(() => process.off("exit", kill));
    for (const stream of [child.stdout, child.stderr]) {
      stream?.on("data", (data: Buffer) => {
        this.log += data.toString();
      });
    }
  }

  /** Resolves when the process is ready, which it also is while it stands by. */
  static start(
    kubeconfig: string,
    flags: readonly string[] = [],
    launcher: string = LAUNCHER,
  ): Promise<ControllerProcess> {
    return ControllerProcess.startJob("controller", flags, { kubeconfig, launcher });
  }

  /** Starts any long-running `strongroom kubernetes` command, and resolves when it is ready. */
  static async startJob(
    job: Job,
    flags: readonly string[],
    { kubeconfig, launcher = LAUNCHER }: { readonly kubeconfig?: string | undefined; readonly launcher?: string } = {},
  ): Promise<ControllerProcess> {
    const port = await freePort();
    const args = ["kubernetes", job, `-health-address=127.0.0.1:${port}`, ...flags];
    const child = spawn(launcher, args, { env: { ...CHILD_ENVIRONMENT, KUBECONFIG: kubeconfig } });
    const controller = new ControllerProcess(child, job, port);
    const isReady = async (): Promise<boolean> => {
      if (child.exitCode !== null) throw new Error(`the controller has ended:\n${controller.log}`);
      return (await controller.#get("/readyz").catch(() => "")) === "ok\n";
    };
    await until(isReady, { explain: () => controller.log });
    return controller;
  }

  get pid(): number {
    return this.#child.pid ?? 0;
  }

  /** Returns the value of a series such as `requests{kind="read"}`, without its prefix. A missing one is 0. */
  async metric(series: string): Promise<number> {
    const prefix = `strongroom_${this.#job}_${series} `;
    const line = (await this.#get("/metrics")).split("\n").find((one) => one.startsWith(prefix));
    return Number(line?.slice(prefix.length) ?? 0);
  }

  /** Returns the exit code, or null after SIGKILL. */
  async stop(signal: NodeJS.Signals = "SIGTERM"): Promise<number | null> {
    this.#child.kill(signal);
    await this.#exited;
    return this.#child.exitCode;
  }

  async #get(path: string): Promise<string> {
    return (await fetch(`http://127.0.0.1:${this.#port}${path}`)).text();
  }
}
