/** The node on this machine: its configuration, its data and its server. */
import { chmodSync, chownSync, existsSync, mkdirSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { checkFilePath } from "@strongroom/audit";
import { CallError } from "@strongroom/client/api";
import { DirectoryInUseError, discardNode, holdsData, holdsEntries, lastingHttpsCa } from "@strongroom/cluster";
import { formatHostPort, writeFileDurably } from "@strongroom/cluster/node";
import { asError } from "@strongroom/runtime";
import { nodeClock } from "@strongroom/runtime/node";
import { type ConfiguredNode, configuredNode } from "@strongroom/server/configured-node";
import { LocalError, RemoteError } from "../errors.ts";
import type { Connection } from "../http/connection.ts";
import { ServerApi } from "../http/server-api.ts";
import { answerOf } from "../input/question.ts";
import type { Terminal } from "../input/terminal.ts";
import { pause, TimeoutError } from "../wait.ts";
import { patiently, sealStateOf } from "./cluster-calls.ts";
import { hasHadCluster, type Layout, provideFolder, providePluginFolder, readPhase } from "./layout.ts";
import {
  assignments,
  CONFIG_FILE,
  configText,
  JOIN_CONFIG_FILE,
  type NodeChoices,
  originOfConfig,
} from "./node-config.ts";
import { askNodeChoices, givenNodeFlags, NO_NODE_FLAGS, type NodeDefaults, type NodeFlags } from "./node-questions.ts";
import { type Service, serviceFor } from "./service.ts";

export interface MachineParts {
  readonly terminal: Terminal;
  readonly layout: Layout;
  readonly flags: NodeFlags;
  /** Returns the CA of a certificate that the configuration names, as PEM. */
  readonly readCa: () => string | undefined;
  /** The path by which the operator has called this command. */
  readonly calledAs?: string | undefined;
}

export type PlanRows = readonly (readonly [name: string, value: string])[];

const POLL_MS = 200;

export class Machine {
  readonly terminal: Terminal;
  readonly layout: Layout;
  readonly service: Service;
  readonly #parts: MachineParts;

  constructor(parts: MachineParts) {
    this.#parts = parts;
    this.terminal = parts.terminal;
    this.layout = parts.layout;
    this.service = serviceFor(parts.layout, parts.calledAs);
  }

  /** Reads the configuration anew. Throws its errors. */
  get node(): ConfiguredNode {
    const node = configuredNode(this.layout.config);
    // The system does not show a server as such in the first moments of its start.
    return { ...node, pid: node.pid ?? this.service.pid() };
  }

  get dataDirectory(): string {
    return this.#configured?.dataDirectory ?? this.layout.data;
  }

  get #configured(): ConfiguredNode | undefined {
    return originOfConfig(this.layout) === "none" ? undefined : this.node;
  }

  /** False if the node has never been initialized or admitted. */
  async holdsData(): Promise<boolean> {
    try {
      return await holdsData(this.dataDirectory);
    } catch (error) {
      if (!(error instanceof DirectoryInUseError) || this.#configured === undefined) throw error;
      const api = new ServerApi(await this.connect());
      return (await patiently("the node's state", () => sealStateOf(api))).initialized;
    }
  }

  /** False if the node has stored nothing of a cluster, although it may have been admitted to one. */
  async holdsEntries(): Promise<boolean> {
    try {
      return await holdsEntries(this.dataDirectory);
    } catch (error) {
      if (!(error instanceof DirectoryInUseError)) throw error;
      return this.poll("the node's state", async (connection) => {
        const { json } = await new ServerApi(connection).call({ method: "GET", path: "sys/leader" });
        return json?.["raft_committed_index"] !== 0;
      });
    }
  }

  /** Asks about the node. Returns undefined for a configuration that a person has written, which decides in place of the flags. */
  async askChoices(defaults: Pick<NodeDefaults, "hasData" | "cluster">): Promise<NodeChoices | undefined> {
    const { terminal, layout, flags } = this.#parts;
    const origin = originOfConfig(layout);
    if (origin !== "written") {
      const earlier = origin === "setup" ? this.node : undefined;
      return askNodeChoices(terminal, flags, { ...defaults, earlier, configFolder: layout.config });
    }
    const given = givenNodeFlags(flags);
    if (given.length === 0) return undefined;
    throw new LocalError(
      `${layout.config} has a configuration that someone wrote, which this command never changes. Leave out ${given.join(" and ")} to use it, or move it away.`,
    );
  }

  /**
   * True if the flags ask for another node than the one that an earlier run has configured. It compares the answers and not
   * the file, which an earlier release has written in other words.
   */
  async isAskedToChange(): Promise<boolean> {
    const { terminal, layout, flags } = this.#parts;
    const origin = originOfConfig(layout);
    if (origin !== "setup") return origin !== "written";
    const defaults = { hasData: true, earlier: this.node, configFolder: layout.config };
    const asked = await askNodeChoices(terminal, flags, defaults);
    if ([...asked.secrets].some(([path, bytes]) => !hasContent(path, bytes))) return true;
    const present = await askNodeChoices(terminal, NO_NODE_FLAGS, defaults);
    return configText(asked, layout) !== configText(present, layout);
  }

  /** Throws `LocalError` if the server would not write to one of the folders. */
  checkFolders(choices: NodeChoices | undefined, folders: readonly string[]): void {
    // A written configuration may allow other places, which only its server checks.
    const allowed = { directories: choices === undefined ? ["/"] : [], own: [this.dataDirectory] };
    for (const folder of folders) {
      try {
        checkFilePath(join(folder, "file"), allowed);
      } catch (cause) {
        const reason = "it is in the data directory, or belongs to the system";
        throw new LocalError(`The server does not write to ${folder}: ${reason}. Choose another folder.`, { cause });
      }
    }
    this.service.check(folders);
  }

  /** Prints the plan, and asks at a terminal. `folders` are those to which the server writes. Throws `LocalError`. */
  async confirm(choices: NodeChoices | undefined, folders: readonly string[], rows: PlanRows): Promise<void> {
    const { terminal, flags } = this.#parts;
    this.checkFolders(choices, folders);
    await this.#requireOwnSecrets(choices);
    const all: PlanRows = [
      ...this.#rowsOf(choices),
      ["Data", this.dataDirectory],
      ["Server", this.service.title],
      ...rows,
    ];
    terminal.out(`\n${all.map(([name, value]) => `  ${name.padEnd(15)} ${value}\n`).join("")}\n`);
    const answer = await answerOf(terminal, {
      given: undefined,
      question: "Go on?",
      fallback: "yes",
      asks: !flags.yes,
    });
    if (!/^y(?:es)?$/i.test(answer)) throw new LocalError("Nothing was changed.");
  }

  /** Creates the user, the folders, the configuration and the unit. Stops a server that would not notice them. */
  async install(choices: NodeChoices | undefined, folders: readonly string[]): Promise<void> {
    const { layout, service, dataDirectory } = this;
    const owner = service.owner(folders);
    for (const folder of [dataDirectory, layout.logs, ...folders]) provideFolder(folder, owner);
    providePluginFolder(layout);
    if (originOfConfig(layout) === "none") {
      mkdirSync(layout.config, { recursive: true });
      chmodSync(layout.config, 0o750);
      if (owner !== undefined) chownSync(layout.config, 0, owner.gid);
    }
    const needsRestart = service.install(
      [dataDirectory, ...folders].filter((folder) => folder !== layout.data && folder !== layout.logs),
    );
    const files = this.#files(choices);
    if (needsRestart || files.some(([path, bytes]) => !hasContent(path, bytes))) await this.stop();
    for (const [path, bytes] of files) this.writeForServer(path, bytes);
  }

  /** Writes a file that only this user and the server can read. */
  writeForServer(path: string, content: string | Uint8Array): void {
    const owner = this.service.owner();
    if (!hasContent(path, Buffer.from(content))) writeFileDurably(path, content);
    if (owner === undefined) return;
    chownSync(path, 0, owner.gid);
    chmodSync(path, 0o640);
  }

  /** Makes the server wait for a join token if it ever finds no data, so that it founds no second cluster. Returns that token's file. */
  forbidFounding(): string {
    const { config } = this.layout;
    const { joinFile = join(config, "join-token"), peers, apiAddress } = this.node;
    // The first node of `retry_join` would ignore its `join_file`.
    if (peers[0] === apiAddress) {
      mkdirSync(dirname(joinFile), { recursive: true });
      this.writeForServer(`${joinFile}.required`, "");
    }
    const file = join(config, JOIN_CONFIG_FILE);
    // An interrupted run may have left the file unreadable for the server.
    if (this.node.joinFile === undefined || existsSync(file))
      this.writeForServer(file, assignments({ join_file: joinFile }));
    return joinFile;
  }

  /** Calls `forbidFounding`, unless that would disable the operator's `restore` block. */
  guardCluster(): void {
    if (!this.node.restoresAtStart) this.forbidFounding();
  }

  /** Returns the files that `forbidFounding` has left. */
  foundingGuards(): readonly string[] {
    const { joinFile } = this.node;
    const files = [...(joinFile ? [`${joinFile}.required`] : []), join(this.layout.config, JOIN_CONFIG_FILE)];
    return files.filter((file) => existsSync(file));
  }

  /** True if the node is unsealed, and has exchanged the CA with which it has started for the cluster's. */
  async isOpen(connection: Connection): Promise<boolean> {
    if ((await sealStateOf(new ServerApi(connection))).sealed) return false;
    return this.node.caFile === undefined || connection.caCertificates[0] === this.lastingCa;
  }

  /** Undefined while the node's CA or its certificate is about to be replaced. */
  get lastingCa(): string | undefined {
    return lastingHttpsCa(this.dataDirectory, nodeClock.wallMs());
  }

  async stop(): Promise<void> {
    const pid = this.#configured?.pid;
    if (pid === undefined) return;
    if (this.service.pid() !== pid)
      throw new LocalError(
        `The server (pid ${pid}) must be stopped, but this command has not started it. Stop it, and run this command again.`,
      );
    await this.service.stop(pid);
  }

  /** Stops the server, and removes a node that the caller knows to hold nothing. */
  async discard(): Promise<void> {
    await this.stop();
    discardNode(this.dataDirectory, { nowMs: nodeClock.wallMs(), hasOwnCertificate: this.node.caFile !== undefined });
  }

  /** Starts the server unless it runs. Resolves when it responds. */
  async connect(): Promise<Connection> {
    const { pid, requireFreeClusterPort } = this.node;
    if (pid === undefined) {
      await requireFreeClusterPort();
      this.service.start();
    }
    return this.poll("the server to respond", async (connection) => {
      await new ServerApi(connection).send({ method: "GET", path: "sys/seal-status" });
      return connection;
    });
  }

  /** Asks the node until there is an answer. Its CA may change meanwhile. A timeout shows the end of its log. */
  async poll<T>(what: string, ask: (connection: Connection) => Promise<T | undefined>, timeoutMs?: number): Promise<T> {
    const { node } = this;
    // A node that joins replaces the file of its CA shortly before its listeners follow.
    const tolerate = (error: unknown): never => {
      const isUntrusted = error instanceof LocalError && error.cause instanceof CallError && node.caFile !== undefined;
      throw isUntrusted ? new RemoteError(error.message, 0, { cause: error }) : error;
    };
    const attempt = async (): Promise<T | undefined> => {
      this.service.assertRunning();
      const isReady = node.caFile === undefined || existsSync(node.caFile);
      const answer = isReady ? await ask(this.#connectionTo(node)).catch(tolerate) : undefined;
      if (answer === undefined) await pause(POLL_MS);
      return answer;
    };
    return patiently(what, attempt, timeoutMs).catch((thrown: unknown) => {
      const error = asError(thrown);
      if (error instanceof TimeoutError)
        error.message += `\nThe end of the server's log:\n${this.service.lastLogLines()}`;
      throw error;
    });
  }

  #connectionTo({ localAddress, apiAddress, caFile }: ConfiguredNode): Connection {
    const ca = caFile === undefined ? this.#parts.readCa() : readFileSync(caFile, "utf8");
    return {
      address: new URL(localAddress),
      caCertificates: ca === undefined ? [] : [ca],
      // Only a generated certificate is known to name the loopback address.
      serverName: caFile === undefined ? new URL(apiAddress).hostname : undefined,
      skipVerify: false,
    };
  }

  #files(choices: NodeChoices | undefined): readonly (readonly [string, Uint8Array])[] {
    if (choices === undefined) return [];
    const { config } = this.layout;
    return [...choices.secrets, [join(config, CONFIG_FILE), Buffer.from(configText(choices, this.layout))]];
  }

  /** Such a file may be the only copy of the key to a cluster and its backups. */
  async #requireOwnSecrets(choices: NodeChoices | undefined): Promise<void> {
    const [path] =
      [...(choices?.secrets ?? [])].find(([file, bytes]) => existsSync(file) && !hasContent(file, bytes)) ?? [];
    if (path === undefined) return;
    const phase = readPhase(this.layout);
    // An operator may have used the cluster of a run that ended before the hand-over.
    const isNeeded = hasHadCluster(phase) || (phase === "begun" && (await this.holdsData()));
    if (isNeeded || originOfConfig(this.layout) !== "setup")
      throw new LocalError(`${path} has another secret, which this command never overwrites.`);
  }

  #rowsOf(choices: NodeChoices | undefined): PlanRows {
    const { config } = this.layout;
    const { name, listen, seal, api, cluster, tls } =
      choices === undefined
        ? {
            ...this.node,
            seal: this.node.keyService,
            api: this.node.apiAddress,
            cluster: this.node.clusterAddress,
            tls: tlsOf(this.node),
          }
        : {
            ...choices,
            api: `https://${formatHostPort(choices.address)}`,
            cluster: formatHostPort({ ...choices.address, port: choices.address.port + 1 }),
            tls: OWN_CA,
          };
    return [
      ["Node", name ?? "the host name"],
      ["Reached at", `${api} by clients, ${cluster} by nodes`],
      ["Listens at", listen.host === "" ? `port ${listen.port} of all interfaces` : formatHostPort(listen)],
      ["TLS", tls],
      ["Unsealed by", seal === undefined ? "custodians, after each restart" : `the key service ${seal.type}`],
      ["Configuration", choices === undefined ? `${config}, which stays as it is` : join(config, CONFIG_FILE)],
    ];
  }
}

const OWN_CA = "a certificate of the cluster's own CA";

function tlsOf({ caFile, localAddress }: ConfiguredNode): string {
  if (localAddress.startsWith("http:")) return "OFF, as the configuration says";
  return caFile === undefined ? "the certificate that the configuration names" : OWN_CA;
}

function hasContent(path: string, bytes: Uint8Array): boolean {
  return existsSync(path) && readFileSync(path).equals(bytes);
}
