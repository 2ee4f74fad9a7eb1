/** A Kubernetes cluster with a kubelet, and an operator's shell in its network. It needs root. */
import { type ChildProcess, execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, dirname, join, resolve } from "node:path";
import { promisify } from "node:util";
import { until } from "@strongroom/runtime/testing";
import { previousRelease } from "../../quick/releases/frozen-release.ts";
import { shellEnvironment } from "../../services/docs/guide.ts";
import { tool } from "../../services/kubernetes/kubernetes-clients.ts";

const CHECKOUT = resolve(import.meta.dirname, "../../..");
const SERVICES = join(CHECKOUT, "test/programs");
const run = promisify(execFile);

/** The chart's values for one small machine. The scheduler counts requests, although no limit is enforced. */
const SMALL = {
  server: { podAntiAffinity: "none", workers: 1, resources: { requests: { cpu: "10m", memory: "64Mi" } } },
  controller: { replicas: 1 },
  injector: { replicas: 1 },
};

export class Machine {
  readonly folder: string;
  /** The shell's working directory and home. Like the checkout, it has the folder `packaging`. */
  readonly home: string;
  readonly #process: ChildProcess | undefined;
  #environment: NodeJS.ProcessEnv = {};

  private constructor(folder: string, child?: ChildProcess) {
    this.folder = folder;
    this.home = join(folder, "home");
    this.#process = child;
  }

  /** With `TEST_KUBELET=FOLDER` it takes the cluster that `kubelet.sh` runs there, and leaves it as it is at the end. */
  static async start(): Promise<Machine> {
    const kept = process.env["TEST_KUBELET"];
    const folder = kept ?? mkdtempSync(join(tmpdir(), "kubelet-"));
    const stdio = ["ignore", "ignore", "inherit"] as const;
    const child = kept ? undefined : spawn(join(SERVICES, "kubelet.sh"), [folder], { stdio: [...stdio] });
    const machine = new Machine(folder, child);
    const tools = await Promise.all(["kubectl", "helm"].map(tool));
    const explain = () => `the cluster has not started; its logs are in ${folder}`;
    await until(() => existsSync(join(folder, "ready")) || (child?.exitCode ?? null) !== null, {
      timeoutMs: 900_000,
      explain,
    });
    if (!existsSync(join(folder, "ready"))) throw new Error(explain());
    mkdirSync(machine.home, { recursive: true });
    if (!existsSync(join(machine.home, "packaging")))
      symlinkSync(join(CHECKOUT, "packaging"), join(machine.home, "packaging"));
    writeFileSync(join(machine.home, "small.json"), JSON.stringify(SMALL));
    const shell = shellEnvironment(machine.home);
    machine.#environment = {
      ...shell,
      PATH: [...tools.map(dirname), dirname(process.execPath), shell["PATH"]].join(delimiter),
      HOME: machine.home,
      KUBECONFIG: join(folder, "kubeconfig"),
      NO_PROXY: "*",
      no_proxy: "*",
    };
    return machine;
  }

  /** Starts commands in the shell. The file `profile` in its home has the variables that last; for `commits` see `repository.sh`. */
  spawn(commands: string) {
    const script = `helm() { case $1 in install) command helm "$@" -f small.json ;; *) command helm "$@" ;; esac; }
      [ ! -e commits ] || . '${import.meta.dirname}/repository.sh'
      [ ! -e profile ] || . ./profile\n${commands}`;
    const pid = readFileSync(join(this.folder, "pid"), "utf8").trim();
    const args = [
      `--target=${pid}`,
      "--net",
      "--mount",
      `--pid=/proc/${pid}/ns/pid_for_children`,
      `--wd=${this.home}`,
      "bash",
      "-eo",
      "pipefail",
      "-c",
      script,
    ];
    return run("nsenter", args, { env: this.#environment, maxBuffer: 2 ** 26 });
  }

  /** Runs commands with these lines as their input, and returns their output. A failure has both outputs in its message. */
  async shell(commands: string, input: readonly string[] = []): Promise<string> {
    const running = this.spawn(commands);
    running.child.stdin?.on("error", () => {}).end(input.map((line) => `${line}\n`).join(""));
    const { stdout } = await running.catch((cause: { code: number; stdout: string; stderr: string }) => {
      throw new Error(`exit code ${cause.code}:\n${cause.stdout}${cause.stderr}`);
    });
    return stdout;
  }

  async field(object: string, path: string): Promise<string> {
    return this.shell(`kubectl get ${object} -o jsonpath='{${path}}'`);
  }

  apply(...items: readonly object[]): Promise<string> {
    return this.shell("kubectl apply -f - 2>&1", [JSON.stringify({ apiVersion: "v1", kind: "List", items })]);
  }

  /** Builds the last stage of a checkout's Dockerfile from its bundle, with this machine's libraries. */
  async loadImage(name: string, checkout: string = CHECKOUT): Promise<void> {
    const stage = readFileSync(join(checkout, "Dockerfile"), "utf8").split("FROM scratch")[1] ?? "";
    const lines = stage.split("\n");
    const setting = (word: string) => lines.find((line) => line.startsWith(`${word} `))?.slice(word.length + 1) ?? "";
    const config = {
      User: setting("USER"),
      Env: setting("ENV").split(" "),
      Entrypoint: JSON.parse(setting("ENTRYPOINT")),
      Cmd: JSON.parse(setting("CMD")),
    };
    const root = join(this.folder, "image-root");
    // The scripts of earlier releases miss libraries outside the system's folder.
    await run(join(CHECKOUT, "packaging/container/root.sh"), [checkout, root], { env: this.#environment });
    await this.shell(`'${SERVICES}/image.sh' '${this.folder}' '${root}' '${name}' '${JSON.stringify(config)}'`);
    rmSync(root, { recursive: true });
  }

  /** Ends the server of a pod in the namespace `secrets` with SIGKILL. The kubelet starts it again. */
  async kill(pod: string): Promise<void> {
    const id = await this.field(`-n secrets pod/${pod}`, ".status.containerStatuses[0].containerID");
    await this.shell(`ctr --namespace k8s.io tasks kill --signal KILL ${id.replace("containerd://", "")}`);
  }

  /** Returns the machine's folder behind a claim in the namespace `secrets`. */
  async volumeOf(claim: string): Promise<string> {
    return join(this.folder, "volumes", await this.field(`-n secrets pvc/${claim}`, ".spec.volumeName"));
  }

  async stop(): Promise<void> {
    if (this.#process === undefined) return;
    if (this.#process.kill("SIGKILL")) await once(this.#process, "close");
    rmSync(this.folder, { recursive: true, force: true, maxRetries: 20, retryDelay: 250 });
  }
}

/** The commit of the only release that upgrades while it serves. */
export const PREVIOUS_COMMIT: string = previousRelease().commit;

/** Returns the folder of an earlier release, with its bundle and its chart. */
export async function releaseFolder(commit: string): Promise<string> {
  return (await run(join(SERVICES, "release-bundle.sh"), [commit])).stdout.trim();
}
