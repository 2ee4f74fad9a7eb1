/** A cluster with a release of one server, in which an operator types the commands of the manual. */
import { join, resolve } from "node:path";
import { type Result, run } from "@strongroom/cli/testing";
import { ControlPlane, type KubeSecret, SECRETS } from "@strongroom/kubernetes/testing";
import { present } from "@strongroom/runtime";
import { until } from "@strongroom/runtime/testing";
import { STRONGROOM } from "../../../guarantees/server-process.ts";
import { NAMESPACE, Release } from "../helm-release.ts";
import { tool } from "../kubernetes-clients.ts";
import type { Pod, PodProcess } from "../pod-processes.ts";

const root = resolve(import.meta.dirname, "../../../..");
export const CHART = join(root, "packaging/helm/strongroom");

export class World {
  readonly plane: ControlPlane;
  readonly release: Release;
  readonly #parts = new Map<string, PodProcess>();

  private constructor(plane: ControlPlane, basePort: number) {
    this.plane = plane;
    this.release = new Release(plane, basePort);
  }

  static async start(basePort: number): Promise<World> {
    const controllers = ["statefulset", "serviceaccount", "garbagecollector", "clusterrole-aggregation"];
    return new World(await ControlPlane.start({ controllers }), basePort);
  }

  /** The address of the release, as stores name it. */
  get address(): string {
    return this.release.moveAddresses("https://strongroom.secrets.svc:8200");
  }

  get environment(): Record<string, string> {
    const server = present(this.release.servers[0], "the server runs");
    return {
      VAULT_ADDR: this.address,
      VAULT_CACERT: server.path("/etc/strongroom-tls/ca.crt"),
      VAULT_TOKEN: this.release.rootToken,
      KUBECONFIG: this.plane.kubeconfig,
    };
  }

  /** Installs the server, and follows the chart's notes. */
  async install(): Promise<void> {
    await this.apply(
      ...[NAMESPACE, "shop", "bank"].map((name) => ({ apiVersion: "v1", kind: "Namespace", metadata: { name } })),
    );
    const values = ["server.workers=1", "server.ha.replicas=1", "server.authDelegator.enabled=true"];
    const [, notes = ""] = (await this.release.helm("install", values)).split("NOTES:");
    const server = await this.release.startServer(0);
    await until(() => server.passes("livenessProbe"), { explain: () => server.log });
    await this.release.shell(notes.match(/^ {2}.*$/gm)?.join("\n") ?? "false");
  }

  /** Objects without a namespace go to `shop`. */
  apply(...items: readonly object[]): Promise<string> {
    return this.plane.kubectl(
      ["apply", "-n", "shop", "-f", "-"],
      JSON.stringify({ apiVersion: "v1", kind: "List", items }),
    );
  }

  /** Runs the command line in this process. */
  command(args: readonly string[], environment: Readonly<Record<string, string>> = {}): Promise<Result> {
    return run(args, { environment: { ...this.environment, ...environment } });
  }

  /** Like `command`, but it must succeed. */
  async strongroom(...args: readonly string[]): Promise<string> {
    const { code, out, err } = await this.command(args);
    if (code !== 0) throw new Error(`${args.join(" ")} has failed:\n${out}${err}`);
    return out;
  }

  /** Runs commands in a shell. Unlike `set -e`, this also fails for a chain with `&&` that breaks off. */
  async shell(commands: string, variables: Readonly<Record<string, string>> = {}): Promise<string> {
    const exported = Object.entries({ ...this.environment, CHART, ...variables }).map(
      ([key, value]) => `${key}='${value}'`,
    );
    const functions = `helm() { '${await tool("helm")}' "$@"; }; strongroom() { '${process.execPath}' '${STRONGROOM}' "$@"; }`;
    return this.release.shell(
      `export ${exported.join(" ")}\n${functions}\n${this.release.moveAddresses(commands)}\nexit $?`,
    );
  }

  /** Replaces the process of a part by one with the present template of its Deployment, and under its account. */
  async roll(part: "controller" | "injector", options: Parameters<Release["startPart"]>[1] = {}): Promise<PodProcess> {
    await this.#parts.get(part)?.end("SIGTERM");
    const name = `strongroom-${part}`;
    const { spec } = await this.release.object<{ spec: { template: Pod } }>(`deployment/${name}`, "-n", NAMESPACE);
    const pods = { apiVersion: "v1", kind: "Pod", plural: "pods" };
    await this.plane.api.delete(pods, { namespace: NAMESPACE, name });
    const pod = { ...spec.template, metadata: { ...spec.template.metadata, name } };
    await this.plane.api.create(pods, { namespace: NAMESPACE }, pod);
    const started = await this.release.startPart(part, options);
    this.#parts.set(part, started);
    await until(() => started.passes("readinessProbe"), { explain: () => started.log });
    return started;
  }

  secret(name: string, namespace = "shop"): Promise<KubeSecret | undefined> {
    return this.plane.api.get<KubeSecret>(SECRETS, { namespace, name });
  }

  /** Waits until our controller has written a Secret of `shop`, and returns it. */
  async taken(name: string): Promise<KubeSecret | undefined> {
    const isTaken = async () => (await this.secret(name))?.metadata.labels?.["strongroom.io/managed"] === "true";
    await until(isTaken, { explain: () => this.#parts.get("controller")?.log ?? "" });
    return this.secret(name);
  }

  async stop(): Promise<void> {
    await this.release.stop();
    await this.plane.stop();
  }
}
