/** A plugin as the system sees it: a process with a private folder and output, from the check of its file to its exit. */
import type { PluginEntry } from "@strongroom/logical";
import { requireLinux } from "@strongroom/os";
import { verifiedProgram } from "@strongroom/os/plugin-program";
import { type GuardedDirectory, guardedDirectory, type ProcessTree } from "@strongroom/os/programs";
import { asError, type Logger, sleep } from "@strongroom/runtime";
import { environmentOf, isHandshake, variablesOf } from "./handshake.ts";
import { createHostIdentity, type HostIdentity } from "./host-identity.ts";
import { KnownSecrets } from "./known-secrets.ts";
import { launch } from "./launcher.ts";
import { notRunning } from "./plugin-error.ts";
import { pluginMetrics } from "./plugin-metrics.ts";
import { PluginOutput } from "./plugin-output.ts";
import type { PluginParts, PluginRuntime } from "./plugin-runtime.ts";

/** A shorter value of a variable is a switch, such as `true`, and hiding it would garble the log. */
const MIN_SECRET_VARIABLE_LENGTH = 6;
/** A process that has left the plugin's group may keep the pipes open. */
const LAST_OUTPUT_MS = 500;

interface Launched {
  readonly tree: ProcessTree;
  readonly folder: GuardedDirectory;
  readonly identity: HostIdentity;
}

export class RunningProgram {
  readonly pid: number;
  readonly folder: string;
  readonly identity: HostIdentity;
  readonly logger: Logger;
  readonly secrets: KnownSecrets;
  readonly output: PluginOutput;
  /** Stays pending if the program prints none. */
  readonly handshakeLine: Promise<string>;
  /** Resolves when the process and its folder are gone, with words such as "exit code 1". */
  readonly exited: Promise<string>;
  readonly #tree: ProcessTree;

  /** Throws `PluginError` for a wrong file, and errors of the system. */
  static async start(plugin: PluginEntry, runtime: PluginRuntime): Promise<RunningProgram> {
    requireLinux("A plugin");
    const { path, file } = await verifiedProgram(runtime.parts.directory, plugin).catch((error: unknown) => {
      throw notRunning(plugin, { reason: "bad_file", happened: "cannot start", detail: asError(error).message });
    });
    let folder: GuardedDirectory | undefined;
    try {
      // The path of a socket has at most 107 bytes, and the places in memory have short ones.
      folder = guardedDirectory("strongroom-plugin-", { inMemory: {} });
      const identity = createHostIdentity(runtime.parts.entropy);
      const env = environmentOf(plugin, { folder: folder.path, certificate: identity.certificate });
      const tree = launch({ path, descriptor: file.fd, args: plugin.args, env, folder: folder.path });
      const program = new RunningProgram(plugin, runtime.parts, { tree, folder, identity });
      runtime.track(program.exited);
      return program;
    } catch (error) {
      folder?.remove();
      throw error;
    } finally {
      await file.close();
    }
  }

  private constructor(plugin: PluginEntry, parts: PluginParts, { tree, folder, identity }: Launched) {
    const { child } = tree;
    this.#tree = tree;
    this.pid = child.pid ?? 0;
    this.folder = folder.path;
    this.identity = identity;
    this.logger = parts.logger.child({ plugin: plugin.name, pid: this.pid });
    this.secrets = new KnownSecrets(parts.timers);
    for (const [, value] of variablesOf(plugin))
      if (value.length >= MIN_SECRET_VARIABLE_LENGTH) this.secrets.add(value);
    const { droppedLines } = pluginMetrics(parts.metrics, plugin);
    this.output = new PluginOutput({ ...parts, logger: this.logger, secrets: this.secrets, droppedLines });
    this.handshakeLine = this.#drain();
    this.exited = this.#untilGone(folder, parts);
  }

  /** Kills the process. Those that it has started follow at its exit. */
  kill(): void {
    this.#tree.signalFirst("SIGKILL");
  }

  #drain(): Promise<string> {
    const { stdout, stderr } = this.#tree.child;
    const handshake = Promise.withResolvers<string>();
    let isAwaited = true;
    const take = (line: string): boolean => {
      if (!isAwaited || !isHandshake(line)) return false;
      isAwaited = false;
      handshake.resolve(line);
      return true;
    };
    if (stdout) this.output.drain(stdout, (bytes: Buffer) => bytes, take);
    if (stderr) this.output.drain(stderr, (bytes: Buffer) => bytes);
    return handshake.promise;
  }

  async #untilGone(folder: GuardedDirectory, { timers }: PluginParts): Promise<string> {
    const { child } = this.#tree;
    const drained = new AbortController();
    child.once("close", () => drained.abort());
    const exit = await new Promise<string>((resolve) => {
      child.on("error", (error) => resolve(error.message));
      child.once("exit", (code, signal) => resolve(signal === null ? `exit code ${code}` : `signal ${signal}`));
    });
    this.#tree.signalAll("SIGKILL");
    await sleep(timers, LAST_OUTPUT_MS, drained.signal);
    for (const stream of child.stdio ?? []) stream?.destroy();
    this.secrets.close();
    await folder.close();
    return exit;
  }
}
