import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { isIgnored, onSignals, requireLinux } from "@strongroom/os";
import { asError } from "@strongroom/runtime";
import { nodeClock } from "@strongroom/runtime/node";
import { type Command, defineCommand } from "../command.ts";
import { LocalCluster } from "../demo/local-cluster.ts";
import { setUp } from "../demo/setup.ts";
import { tour } from "../demo/tour.ts";
import { EXIT, LocalError } from "../errors.ts";
import type { Context } from "../input/context.ts";
import { table } from "../output/output.ts";
import { Steps } from "../output/steps.ts";

const DEFAULT_NODES = 3;
const DEFAULT_BASE_PORT = 8200;
const SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP"] as const;
/** Exit code that a shell reports for a program that Ctrl-C ended. */
const EXIT_INTERRUPTED = 130;

export const demo: Command = defineCommand({
  description: `Runs a cluster of several servers on this machine, over HTTPS and with its own data directory, until Ctrl-C.

Start three nodes on ports 8200, 8210 and 8220, and print how to use them:

  strongroom demo

Show how the cluster survives the loss of its leader, then exit:

  strongroom demo -tour`,
  flags: {
    nodes: { kind: "integer", value: "N", help: "Number of nodes.", default: DEFAULT_NODES },
    dir: {
      kind: "string",
      value: "DIR",
      help: "Directory for data, logs and cluster.json.",
      default: "a new temporary directory",
    },
    "base-port": {
      kind: "integer",
      value: "P",
      help: "First port. Node n uses P+10n for HTTPS, P+10n+1 for the cluster and P+10n+2 for gRPC.",
      default: DEFAULT_BASE_PORT,
    },
    tour: {
      kind: "switch",
      help: "Kill the leader during writes, check that no acknowledged write is lost, and exit.",
    },
  },
  async run(context, { flags }) {
    requireLinux("The demo cluster", "Use strongroom server -dev.");
    const startMs = nodeClock.monotonicMs();
    const nodes = flags.nodes ?? DEFAULT_NODES;
    if (flags.tour && nodes < 3) throw new LocalError("The tour kills a node, so it needs at least 3 nodes.");
    const temporary = flags.dir === undefined ? mkdtempSync(join(tmpdir(), "strongroom-demo-")) : undefined;
    const directory = temporary ?? resolve(flags.dir ?? "");
    const interruption = new Interruption();
    let cluster: LocalCluster | undefined;
    let ready = false;
    try {
      const basePort = flags["base-port"] ?? DEFAULT_BASE_PORT;
      cluster = await LocalCluster.create({ directory, nodes, basePort, ui: true, temporary: temporary !== undefined });
      const steps = new Steps(context.terminal);
      if (flags.tour) {
        const facts = await interruption.race(tour(cluster, steps, startMs));
        context.terminal.out(`\n${table(["What", "Figure"], facts)}`);
        return EXIT.ok;
      }
      await interruption.race(setUp(cluster, steps));
      ready = true;
      context.terminal.out(instructions(cluster, directory));
      await interruption.race(reportDeaths(context, cluster));
      return EXIT.ok;
    } catch (error) {
      if (!(error instanceof Interrupted)) {
        context.terminal.error(logs(cluster, asError(error).message));
        throw error;
      }
      context.terminal.error("\nInterrupted: stopping the nodes.\n");
      return ready ? EXIT.ok : EXIT_INTERRUPTED;
    } finally {
      await cluster?.close();
      if (temporary !== undefined) rmSync(temporary, { recursive: true, force: true });
      interruption.stop();
    }
  },
});

function instructions(cluster: LocalCluster, directory: string): string {
  const nodes = cluster.nodes.map(({ id, apiAddress, grpcAddress }) => [id, apiAddress, grpcAddress]);
  return `
${table(["Node", "HTTPS", "gRPC"], nodes)}
Use the cluster from another terminal, with this tool or with Vault's:

  export VAULT_ADDR=${cluster.nodes[0]?.apiAddress}
  export VAULT_CACERT=${cluster.caCertificateFile}
  export VAULT_TOKEN=${cluster.rootToken}

  npx strongroom kv put secret/hello name=world
  npx strongroom kv get secret/hello

Console: ${cluster.nodes[0]?.apiAddress}/ui/
Log in with the token above. The browser warns once, because it does not know the demo's CA.

Key shares, process ids and addresses are in ${join(directory, "cluster.json")}. Ctrl-C stops the cluster.
`;
}

/** Reports each node that exits; resolves after the last one. */
async function reportDeaths(context: Context, cluster: LocalCluster): Promise<void> {
  await Promise.all(
    cluster.nodes.map(async ({ index, id }) => {
      await cluster.exited(index);
      context.terminal.error(`${id} has exited.\n`);
    }),
  );
}

/**
 * The last log lines of the nodes, unless `said` contains them already. The logs are deleted together with the
 * directory.
 */
function logs(cluster: LocalCluster | undefined, said: string): string {
  return (cluster?.nodes ?? [])
    .map(({ index, id }) => [id, cluster?.lastLogLines(index) ?? ""] as const)
    .filter(([, lines]) => lines.trim() !== "" && !said.includes(lines))
    .map(([id, lines]) => `The last lines of ${id}'s log:\n${lines}\n`)
    .join("");
}

class Interrupted extends Error {}

/**
 * Ctrl-C in a terminal also signals the launcher, which forwards the signal. Two signals within this time count as one.
 */
const SAME_SIGNAL_MS = 500;

/** Turns the first signal into an exception in the code that waits; a second signal exits at once. */
class Interruption {
  readonly #interrupted: PromiseWithResolvers<never> = Promise.withResolvers();
  readonly #handler: Disposable;
  #firstMs: number | undefined;

  constructor() {
    // Avoids an unhandled rejection while no code waits.
    this.#interrupted.promise.catch(() => undefined);
    const signals = SIGNALS.filter((signal) => signal !== "SIGHUP" || !isIgnored(signal));
    this.#handler = onSignals(signals, this.#onSignal);
  }

  async race<T>(work: Promise<T>): Promise<T> {
    return Promise.race([work, this.#interrupted.promise]);
  }

  stop(): void {
    this.#handler[Symbol.dispose]();
  }

  readonly #onSignal = (): void => {
    const nowMs = nodeClock.monotonicMs();
    this.#firstMs ??= nowMs;
    this.#interrupted.reject(new Interrupted());
    if (nowMs - this.#firstMs > SAME_SIGNAL_MS) process.exit(EXIT_INTERRUPTED);
  };
}
