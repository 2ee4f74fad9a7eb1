/**
 * `npm run bench -- deployment`: many instances of an application start, and each logs in with a JWT and reads three secrets.
 * They meet clusters that have just started, and then ones that have had load and a rest. No cluster is paused during
 * another's turn, because what a node does while it rests is part of the result.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { isInLoopback } from "@strongroom/test/loopback-network";
import { builtBaseline } from "./built-package.ts";
import { closedLoop } from "./closed-loop.ts";
import { type Connection, connectionsTo } from "./connection.ts";
import { isStrongroom, measured, medianRow, multiples, type Round, ratioText, rowOf } from "./contest.ts";
import { type DeploymentRow, deploymentTable, type State } from "./deployment-table.ts";
import { enableJwt, JWT_ROLE, POD_CLAIMS } from "./jwt-login.ts";
import { saveResult } from "./machine.ts";
import { median } from "./median.ts";
import { benchOptions, UsageError } from "./options.ts";
import { processMemory } from "./process-memory.ts";
import { reportKeyExchanges, rerunWithPeers, withProducts } from "./products.ts";
import { leaderFirst, type Subject } from "./subject.ts";
import { startTable } from "./table.ts";

const OPTIONS = {
  instances: [500, "that start in each round"],
  starts: [5, "rounds on clusters that have just started; each has new ones"],
  rounds: [5, "on clusters that have rested"],
  "warm-up": [45, "seconds of deployments on Strongroom before its first rest"],
  rest: [45, "seconds without requests before a round; a node needs up to 30 to notice that it is idle"],
  baseline: ["", "compares only CPU time and memory, with a commit or with a clone whose bundle is built"],
  json: ["bench/results/deployment.json", "where the figures are written"],
} as const;

const AT_ONCE = 32;
const SECRETS = ["database", "queue", "mail"].map((name) => `secret/data/shop/${name}`);
/** A standby of OpenBao may refuse a token that it has not yet received. */
const RETRY = { attempts: 100, pauseMs: 25 };

type DeploymentRound = Round & Pick<DeploymentRow, "idleMib" | "retries">;
type Turn = { readonly subject: Subject; readonly work: State; readonly round: DeploymentRound };

export async function deploymentBench(args: readonly string[]): Promise<void> {
  const { baseline, json, ...settings } = benchOptions(args, OPTIONS);
  const { instances, starts, rounds, rest } = settings;
  if (![instances, starts, rounds].every((count) => Number.isInteger(count) && count > 0))
    throw new UsageError("--instances, --starts and --rounds must be whole numbers above 0");
  const launcher = baseline === "" ? undefined : builtBaseline(baseline);
  if (!isInLoopback()) return rerunWithPeers();
  const turns: Turn[] = [];
  const print = startTable(["after s", "state of the cluster", "server", "seconds", "CPU ms", "idle MiB", "failed"]);
  const take = async (application: Application, work: State): Promise<void> => {
    const [{ subject }, round] = [application, await application.deploy()];
    turns.push({ subject, work, round });
    const figures = [instances / round.perSecond, round.serverCpuUs / 1000, round.idleMib, round.failures];
    print([process.uptime(), work, subject.name, ...figures, round.firstError ?? ""]);
  };
  const takeRound = async (applications: readonly Application[], work: State): Promise<void> => {
    // A host's speed drifts by more than two releases differ, so those work at the same moment.
    for (const together of launcher === undefined ? applications.map((one) => [one]) : [applications]) {
      if (work === "rested") await Promise.all(together.map((one) => one.rest(rest)));
      await Promise.all(together.map((one) => take(one, work)));
    }
  };
  for (let start = 1; start <= starts; start++) {
    await withProducts(
      async (subjects) => {
        const applications = subjects.map((subject) => new Application(subject, instances));
        await Promise.all(applications.map((application) => application.prepare()));
        await takeRound(start % 2 === 1 ? applications : applications.toReversed(), "just started");
        if (start < starts) return;
        await Promise.all(applications.map((application) => application.warmUp(settings["warm-up"])));
        // The order is fixed, so that each cluster rests during the turns of the others.
        for (let round = 0; round < rounds; round++) await takeRound(applications, "rested");
        if (launcher !== undefined) return void process.stdout.write(`\n${besideBaseline(rowsOf(turns))}`);
        const result = { ...settings, keyExchanges: await reportKeyExchanges(subjects), rows: rowsOf(turns) };
        saveResult(json, result);
        process.stdout.write(`\n${deploymentTable(result)}\n\nWritten to ${json}\n`);
      },
      { baseline: launcher, withPeers: launcher === undefined },
    );
  }
  if (turns.some(({ round }) => round.failures > 0)) process.exitCode = 1;
}

/** The application's instances on one cluster. */
class Application {
  readonly subject: Subject;
  readonly #instances: number;
  #login = "";
  #retries = 0;
  #idleSinceMs = 0;

  constructor(subject: Subject, instances: number) {
    this.subject = subject;
    this.#instances = instances;
  }

  async prepare(): Promise<void> {
    const post = (path: string, body: object) => this.subject.asRoot("POST", path, body);
    this.#login = JSON.stringify({ role: "shop", jwt: (await enableJwt(post))(POD_CLAIMS) });
    await post("auth/jwt/role/shop", { ...JWT_ROLE, token_policies: ["bench"] });
    for (const path of SECRETS) await post(path, { data: { password: "p".repeat(100) } });
  }

  /** The peers compile nothing, and their first deployment has filled their caches. */
  async warmUp(seconds: number): Promise<void> {
    const untilMs = performance.now() + 1000 * seconds;
    while (isStrongroom(this.subject) && performance.now() < untilMs) await this.deploy();
  }

  rest(seconds: number): Promise<void> {
    return sleep(Math.max(0, this.#idleSinceMs + 1000 * seconds - performance.now()));
  }

  async deploy(): Promise<DeploymentRound> {
    const idleMib = Math.max(...this.subject.pids().map((pid) => processMemory(pid).residentMib));
    const connections = connectionsTo(await leaderFirst(this.subject), AT_ONCE);
    let waiting = this.#instances;
    this.#retries = 0;
    const round = await measured(this.subject, () =>
      closedLoop(connections, { goesOn: () => waiting-- > 0, work: (connection) => this.#startInstance(connection) }),
    );
    for (const connection of connections) connection.close();
    this.#idleSinceMs = performance.now();
    return { ...round, idleMib, retries: this.#retries };
  }

  async #startInstance(connection: Connection): Promise<void> {
    const response = await connection.send({ path: "auth/jwt/login", body: this.#login });
    const token = (JSON.parse(response) as { readonly auth: { readonly client_token: string } }).auth.client_token;
    for (const path of SECRETS) await this.#retrying(() => connection.send({ path, token }));
  }

  async #retrying(send: () => Promise<string>): Promise<string> {
    for (let attempt = 1; attempt < RETRY.attempts; attempt++) {
      try {
        return await send();
      } catch {
        this.#retries++;
        await sleep(RETRY.pauseMs);
      }
    }
    return send();
  }
}

function rowsOf(turns: readonly Turn[]): readonly DeploymentRow[] {
  return [...Map.groupBy(turns, ({ subject, work }) => `${work} ${subject.name}`).values()].map((own) => {
    const rounds = own.map(({ round }) => round);
    return {
      ...medianRow(own[0] as Turn, AT_ONCE, rounds),
      idleMib: median(rounds.map(({ idleMib }) => idleMib)),
      retries: median(rounds.map(({ retries }) => retries)),
    };
  });
}

function besideBaseline(rows: readonly DeploymentRow[]): string {
  const lines = multiples(rows, ({ work }) => rowOf(rows, "baseline", work, AT_ONCE)).map(({ work, efficiency }) => {
    const share = ratioText({ median: 1 / efficiency.median, min: 1 / efficiency.max, max: 1 / efficiency.min });
    const mib = (subject: string): number => Number(rowOf(rows, subject, work, AT_ONCE)?.idleMib);
    return `${work}: ${share} the baseline's CPU time; an idle node has ${(mib("strongroom") - mib("baseline")).toFixed(0)} MiB more\n`;
  });
  return lines.join("");
}
