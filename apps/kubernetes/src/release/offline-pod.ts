/** A pod that waits before the start of its server, for work on its files. The image has no shell, so Node moves and copies them. */
import { createReadStream, createWriteStream } from "node:fs";
import { mkdir, stat } from "node:fs/promises";
import { dirname, join } from "node:path";
import { text } from "node:stream/consumers";
import { pipeline } from "node:stream/promises";
import { SetupError } from "../cluster/errors.ts";
import { deletePod } from "./claims.ts";
import { type Execution, execute } from "./pod-streams.ts";
import { GATE, type Release } from "./release.ts";
import { type LivePod, whyNotRunning } from "./workloads.ts";

export const VOLUME = "/var/lib/strongroom";
export const DATA_DIRECTORY: string = `${VOLUME}/data`;

/** Each gets its arguments as `a` and `b`. */
const SCRIPTS = {
  remove: `fs.rmSync(a, { recursive: true, force: true });`,
  hasSegment: `console.log(fs.existsSync(a) && fs.readdirSync(a).some((name) => name.endsWith(".wal")));`,
  rename: `if (fs.existsSync(a)) { fs.renameSync(a, b); fs.fsyncSync(fs.openSync(path.dirname(a))); }`,
  list: `console.log(JSON.stringify(fs.globSync("**", { cwd: a, exclude: ["lost+found"] }).filter((name) => fs.statSync(path.join(a, name)).isFile())));`,
  auditFolders: `console.log(JSON.stringify(fs.globSync(["data*/audit", "data*/before-recovery-*/audit"], { cwd: a })));`,
  read: `fs.createReadStream(a).pipe(process.stdout);`,
  write: `const file = fs.openSync(a, "w", 0o600); let left = Number(b);
    process.stdin.on("data", (bytes) => { fs.writeFileSync(file, bytes); if ((left -= bytes.length) <= 0) process.exit(); });
    process.stdin.on("end", () => process.exit(1));`,
} as const;

/** The methods throw `SetupError` if a program in the pod fails. */
export class OfflinePod {
  /** The name of the server's pod. */
  readonly server: string;
  readonly #release: Release;

  constructor(release: Release, server: string) {
    this.#release = release;
    this.server = server;
  }

  /** Resolves when the pod waits. The release's notes must exclude it. */
  async untilHeld(): Promise<void> {
    const release = this.#release;
    await release.until(async () => {
      const pod = await release.pod(this.server);
      // Its kubelet has not yet seen the note.
      if (pod !== undefined && hasPassed(pod)) await deletePod(release, pod, { mayForce: false });
      const reason = whyNotRunning(pod, GATE);
      return (
        reason && `a pod on the claim of ${this.server}: ${reason}\nIf its volume is lost, add -lost=${this.server}.`
      );
    });
    // An interrupted snapshot leaves its copy of the state behind.
    await text(this.#script("remove", [`${DATA_DIRECTORY}.work`]));
  }

  /** Replaces the pod if it still waits, because it reads the notes only at its start. */
  async resume(): Promise<void> {
    const pod = await this.#release.pod(this.server);
    if (pod !== undefined && !hasPassed(pod)) await deletePod(this.#release, pod, { mayForce: false });
  }

  /** Yields the output of a command of Strongroom. */
  strongroom(...args: readonly string[]): AsyncIterable<Uint8Array> {
    return this.#execute({ command: ["strongroom", ...args] });
  }

  /** False for a volume on which no server has ever had a log. One that was stopped during its first start leaves only the folder. */
  async hasLog(): Promise<boolean> {
    return (await text(this.#script("hasSegment", [`${DATA_DIRECTORY}/wal`]))).trim() === "true";
  }

  /** Renames the data directory, if there is one. The server then starts as a new node. */
  async setDataAside(): Promise<void> {
    const time = new Date(this.#release.parts.clock.wallMs()).toISOString().replaceAll(/[-:.]/g, "");
    await text(this.#script("rename", [DATA_DIRECTORY, `${DATA_DIRECTORY}.old-${time}`]));
  }

  /** Copies a file to the volume, passes its path there to `use`, and removes it. */
  async withFile(file: string, use: (path: string) => Promise<unknown>): Promise<void> {
    const path = `${VOLUME}/upload`;
    await text(this.#script("write", [path, `${(await stat(file)).size}`], createReadStream(file)));
    await use(path);
    await text(this.#script("remove", [path]));
  }

  /**
   * Copies audit records to this machine: those of the node, of nodes that earlier recoveries have left, and of a device on the
   * audit volume. Each source becomes a folder in `target`.
   */
  async saveAudit(target: string): Promise<void> {
    const ofNodes = JSON.parse(await text(this.#script("auditFolders", [VOLUME]))) as readonly string[];
    const device = (await this.#release.claim(this.server, "audit")) && this.#release.folderOf("audit");
    for (const folder of ofNodes)
      await this.#download(
        `${VOLUME}/${folder}`,
        join(target, `${this.server}-${dirname(folder).replaceAll("/", "-")}`),
      );
    if (device) await this.#download(device, join(target, `${this.server}-device`));
  }

  async #download(folder: string, target: string): Promise<void> {
    const names = JSON.parse(await text(this.#script("list", [folder]))) as readonly string[];
    for (const name of names) {
      const path = join(target, name);
      if (!path.startsWith(join(target, "/"))) throw new SetupError(`${this.server} names a file outside ${folder}`);
      await mkdir(dirname(path), { recursive: true, mode: 0o700 });
      await pipeline(this.#script("read", [`${folder}/${name}`]), createWriteStream(path, { mode: 0o600 }));
    }
  }

  #script(name: keyof typeof SCRIPTS, args: readonly string[], input?: Execution["input"]): AsyncIterable<Uint8Array> {
    return this.#execute({ command: [...commandOf(name), ...args], ...(input && { input }) });
  }

  #execute(execution: Omit<Execution, "container">): AsyncIterable<Uint8Array> {
    const release = this.#release;
    return execute(release.parts.access, release.named(this.server), { ...execution, container: GATE });
  }
}

function hasPassed(pod: LivePod): boolean {
  const gate = pod.status?.initContainerStatuses?.find(({ name }) => name === GATE);
  return gate?.state?.terminated?.exitCode === 0 || whyNotRunning(pod) === undefined;
}

function commandOf(script: keyof typeof SCRIPTS): string[] {
  return ["node", "-e", `const [a, b] = process.argv.slice(1); ${SCRIPTS[script]}`];
}
