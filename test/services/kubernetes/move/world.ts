/**
 * A control plane with a release of the chart, in which an operator types the commands of the manual. It has no kubelet, so a
 * node on loopback stands for the release's server, and the parts run as processes.
 */
import { writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import type { LocalCluster } from "@strongroom/cli";
import { type Result, run } from "@strongroom/cli/testing";
import { ControllerProcess, ControlPlane, type KubeSecret, SECRETS, vaultOf } from "@strongroom/kubernetes/testing";
import { freePort } from "@strongroom/network/testing";
import { until } from "@strongroom/runtime/testing";
import { runScript } from "../../docs/guide.ts";
import { createCluster } from "../../local-cluster.ts";
import { CHART, installChart, NAMESPACE, podOf, runJob } from "../installed-chart.ts";
import { tool } from "../kubernetes-clients.ts";

const SERVICE = "https://strongroom.secrets.svc:8200";

export class World {
  readonly plane: ControlPlane;
  readonly #cluster: LocalCluster;
  readonly #parts = new Map<string, ControllerProcess>();

  private constructor(plane: ControlPlane, cluster: LocalCluster) {
    this.plane = plane;
    this.#cluster = cluster;
  }

  static async start(basePort: number): Promise<World> {
    const plane = await ControlPlane.start({
      controllers: ["serviceaccount", "garbagecollector", "clusterrole-aggregation"],
    });
    const cluster = await createCluster({ directory: join(plane.folder, "cluster"), nodes: 1, workers: 1, basePort });
    const world = new World(plane, cluster);
    await cluster.up();
    await world.apply(
      ...[NAMESPACE, "shop", "bank"].map((name) => ({ apiVersion: "v1", kind: "Namespace", metadata: { name } })),
    );
    await installChart(plane, ["server.authDelegator.enabled=true"]);
    return world;
  }

  /** The address of the release, as stores name it. */
  get address(): string {
    return vaultOf(this.#cluster).address;
  }

  get environment(): Record<string, string> {
    return {
      VAULT_ADDR: this.address,
      VAULT_CACERT: this.#cluster.caCertificateFile,
      VAULT_TOKEN: this.#cluster.rootToken,
      KUBECONFIG: this.plane.kubeconfig,
    };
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
    const folders = (await Promise.all(["helm", "kubectl"].map(tool))).map(dirname).join(":");
    const typed = commands.replaceAll(SERVICE, this.address);
    const script = `PATH='${folders}':$PATH\n${typed}\nexit $?`;
    return runScript(script, { environment: { ...this.environment, CHART, ...variables }, folder: this.plane.folder });
  }

  /** Replaces the process of a part by one with the present flags of its Deployment, and under its account. */
  async roll(part: "controller" | "injector"): Promise<ControllerProcess> {
    await this.#parts.get(part)?.stop();
    await runJob(this.plane);
    const { args, kubeconfig } = await podOf(this.plane, part);
    const jwt = join(this.plane.folder, "jwt");
    writeFileSync(jwt, await this.plane.tokenOf({ namespace: NAMESPACE, name: `strongroom-${part}` }));
    // The API server reaches a Service on loopback.
    const service = ["get", "-n", NAMESPACE, "service/strongroom-injector", "-o=jsonpath={.spec.clusterIP}:8443"];
    const listen = part === "injector" ? await this.plane.kubectl(service) : `127.0.0.1:${await freePort()}`;
    const flags = args
      .filter((flag) => !flag.startsWith("-health-address"))
      .map((flag) =>
        flag
          .replace(SERVICE, this.address)
          .replace("/etc/strongroom-ca/ca.crt", this.#cluster.caCertificateFile)
          .replace(/=:\d+$/, `=${listen}`),
      );
    const login = flags.includes("-method=kubernetes") ? [`-jwt-file=${jwt}`] : [];
    const started = await ControllerProcess.startJob(part, [...flags, ...login], { kubeconfig });
    this.#parts.set(part, started);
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
    await Promise.all([...this.#parts.values()].map((part) => part.stop("SIGKILL")));
    await this.#cluster.close();
    await this.plane.stop();
  }
}
