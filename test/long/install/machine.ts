/** Throw-away machines on a network of their own. Each has its own files, processes and addresses, and needs root. */
import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import { mkdir, mkdtemp } from "node:fs/promises";
import { join } from "node:path";
import { eventually } from "@strongroom/runtime/testing";
import { type RunOptions, run, start } from "./command.ts";

export interface Machine {
  readonly address: string;
  /** Runs a line in a shell of root, and returns its standard output. Throws if it fails. */
  readonly shell: (line: string, options?: RunOptions) => Promise<string>;
  /** Connects the machine to the others, or disconnects it. */
  link(state: "up" | "down"): Promise<void>;
  /** Ends all its processes at once. Its files stay. */
  powerOff(): Promise<void>;
  powerOn(): Promise<void>;
  resizeDisk(mebibytes: number): Promise<void>;
}

const SCRIPT = join(import.meta.dirname, "machine.sh");
/** A machine's systemd manages only the control group that this script makes for it, and removes afterwards. */
const IN_OWN_CGROUP = `groups=$1; shift
mount -t cgroup2 cgroup2 "$groups"
own=$groups$(sed -n 's/^0:://p' /proc/self/cgroup)/strongroom-test-$$
mkdir "$own"
sh -c 'echo $$ >"$0/cgroup.procs" && exec "$@"' "$own" "$@" &
echo $!
wait
find "$own" -depth -type d -exec rmdir {} +`;
const NAMESPACES = ["--mount", "--net", "--uts", "--ipc", "--cgroup", "--pid", "--fork", "--kill-child"];

export class Network {
  readonly #folder: string;
  readonly #hub: ChildProcess;
  readonly #stops: (() => Promise<void>)[] = [];
  #machines = 0;

  private constructor(folder: string, hub: ChildProcess) {
    this.#folder = folder;
    this.#hub = hub;
  }

  /** The machines see `folder/share` as /opt/share, and all can write to /mnt/common. Their disks are in memory. */
  static async create(folder: string): Promise<Network> {
    for (const name of ["common", "share"]) await mkdir(join(folder, name), { recursive: true });
    const script = 'mount -t tmpfs -o mode=755 tmpfs "$0"; ip link add hub up type bridge; echo; exec sleep 7200';
    const hub = start("unshare", ["--net", "--mount", "sh", "-ec", script, join(folder, "common")]);
    await firstLine(hub);
    return new Network(folder, hub);
  }

  async machine(init: "systemd" | "none"): Promise<Machine> {
    const address = `10.77.0.${++this.#machines}`;
    const disk = await mkdtemp(join(this.#folder, "disk-"));
    await this.#atHub("mount", "-t", "tmpfs", "tmpfs", disk);
    let running = await this.#boot(init, { disk, address });
    return {
      address,
      shell: (line, options) => running.shell(line, options),
      link: (state) => running.link(state),
      powerOff: () => running.powerOff(),
      powerOn: async () => {
        running = await this.#boot(init, { disk, address });
      },
      resizeDisk: (mebibytes) => this.#atHub("mount", "-o", `remount,size=${mebibytes}m`, disk),
    };
  }

  async #atHub(...command: readonly string[]): Promise<void> {
    await run("nsenter", [`--target=${this.#hub.pid}`, "--net", "--mount", ...command]);
  }

  async #boot(
    init: string,
    { disk, address }: { readonly disk: string; readonly address: string },
  ): Promise<Pick<Machine, "shell" | "link" | "powerOff">> {
    const groups = await mkdtemp(join(this.#folder, "cgroup-"));
    const boot = ["unshare", ...NAMESPACES, SCRIPT, this.#folder, init, disk];
    const child = start("nsenter", [
      `--target=${this.#hub.pid}`,
      "--mount",
      "unshare",
      "--mount",
      "sh",
      "-ec",
      IN_OWN_CGROUP,
      "sh",
      groups,
      ...boot,
    ]);
    const ended = once(child, "exit");
    let errors = "";
    child.stderr?.on("data", (chunk: Buffer) => {
      errors += chunk.toString();
    });
    const outer = Number(await firstLine(child));
    const number = this.#stops.length + 1;
    let pid = "";
    // The first process of a namespace takes all others with it.
    const powerOff = async (): Promise<void> => {
      if (child.exitCode === null) await run("sh", ["-c", `kill -KILL ${pid || outer} || true`]);
      await ended;
    };
    this.#stops.push(powerOff);
    const shell = (line: string, options?: RunOptions): Promise<string> =>
      run(
        "nsenter",
        [`--target=${pid}`, "--mount", "--net", "--uts", "--ipc", "--cgroup", "--pid", "sh", "-ec", line],
        {
          ...options,
          env: { HOME: "/root", PATH: "/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", ...options?.env },
        },
      );
    await eventually(async () => {
      pid = (await run("pgrep", ["--parent", String(outer)])).trim();
      await shell(`test -e /run/booted${init === "systemd" ? "; systemctl is-active systemd-journald" : ""}`);
    }).catch((cause: unknown) => {
      throw new Error(`the machine has not started: ${errors}`, { cause });
    });
    const hub = (line: string): Promise<void> => this.#atHub("ip", ...line.split(" "));
    // The other machines remember the hardware address.
    const mac = `02:00:00:00:00:${address.split(".")[3]?.padStart(2, "0")}`;
    await hub(`link add port${number} master hub up type veth peer name eth0 address ${mac} netns ${pid}`);
    await shell(`ip address add ${address}/24 dev eth0; ip link set eth0 up`);
    const link: Machine["link"] = (state) => hub(`link set port${number} ${state}`);
    // Open connections would keep the network of a dead machine alive.
    return { shell, link, powerOff: () => link("down").then(powerOff) };
  }

  async close(): Promise<void> {
    await Promise.all(this.#stops.map((stop) => stop()));
    this.#hub.kill();
  }
}

async function firstLine(child: ChildProcess): Promise<string> {
  const failed = once(child, "exit").then(() => Promise.reject(new Error(`${child.spawnargs.join(" ")} has failed`)));
  failed.catch(() => undefined);
  return String((await Promise.race([once(child.stdout ?? child, "data"), failed]))[0]);
}
