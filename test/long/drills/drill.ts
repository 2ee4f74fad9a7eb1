/** A drill causes conditions, waits for their alerts, follows the remedies that `status` prints, and waits for the alerts to end. */
import { setTimeout as sleep } from "node:timers/promises";
import { present } from "@strongroom/runtime";
import type { Labels } from "./prometheus.ts";
import type { Site, SitePlan } from "./site.ts";

export interface Drill {
  readonly name: string;
  /** The drill fails unless it has seen each of these kinds raised and cleared. */
  readonly kinds: readonly string[];
  readonly plan: SitePlan;
  /** Set if the drill fills a disk, which needs a sandbox. */
  readonly fillsDisk?: true;
  run(site: Site, onCall: OnCall): Promise<void>;
}

/** The text that `status` has printed for one condition. */
export interface Remedy {
  /** The line with the subjects. */
  readonly finding: string;
  /** Throws unless the remedy has these words. The drill then does by hand what they say. */
  says(words: string): void;
  /** Runs the printed command that begins with `strongroom` and these words, and returns its output. */
  run(words: string, options?: RunOptions): Promise<string>;
  /** Waits until the node answers both jobs without the condition, and neither has its alert. */
  cleared(): Promise<void>;
}

interface RunOptions {
  /** The node at which the command runs, by default the one with the condition. */
  readonly node?: number;
  readonly input?: string;
  /** The exit code with which the command must end (default 0). */
  readonly exitCode?: number;
  /** The values of the placeholders and ports that the operator must fill in. */
  readonly values?: Labels;
}

/** This only ends a drill that hangs. */
const TIMEOUT_MS = 120_000;
const POLL_MS = 250;

/** What an operator on call has: the alerts, and a shell. */
export class OnCall {
  readonly cleared = new Set<string>();
  /** Says for each printed command, by its kind and its place in the remedy, whether it was run. */
  readonly commands = new Map<string, boolean>();
  readonly #site: Site;

  constructor(site: Site) {
    this.#site = site;
  }

  /** Waits until both jobs have the alert of a kind for a node, and reads its remedy there. */
  async paged(kind: string, node = 0): Promise<Remedy> {
    await this.fires({ alertname: "StrongroomCondition", kind }, node);
    const paragraph = new RegExp(`^\\[\\w+\\] ${kind}: (.*)\\n +→ (.*)$`, "m");
    let printed = "";
    await this.until(
      `status to show ${kind}`,
      async () => {
        printed = await this.#site.status(node);
        return paragraph.test(printed);
      },
      () => printed,
    );
    const [, finding = "", text = ""] = paragraph.exec(printed) ?? [];
    const commands = [...text.matchAll(/`(strongroom [^`]*)`/g)].map(([, command = ""]) => command);
    const keyOf = (index: number): string => `command ${index + 1} of ${kind}`;
    for (const index of commands.keys()) this.commands.set(keyOf(index), this.commands.get(keyOf(index)) ?? false);
    return {
      finding,
      says(words) {
        if (!text.includes(words)) throw new Error(`the remedy of ${kind} does not say "${words}": ${text}`);
      },
      run: (words, { node: at = node, input, values = {}, exitCode } = {}) => {
        const index = commands.findIndex((command) => command.startsWith(`strongroom ${words}`));
        const command = present(commands[index], `the remedy of ${kind} has the command "${words}": ${text}`);
        this.commands.set(keyOf(index), true);
        return this.#site.shell(
          at,
          command.replaceAll(/\b[A-Z_\d]+\b/g, (name) => values[name] ?? name) +
            (exitCode === undefined ? "" : ` && exit 1 || test $? = ${exitCode}`),
          input,
        );
      },
      cleared: () => this.#clears(kind, node),
    };
  }

  /** Waits until both jobs have an alert with these labels, for the node or for the whole cluster. */
  async fires(labels: Labels, node = 0): Promise<void> {
    await this.until(`the alert ${JSON.stringify(labels)}`, async () => (await this.#jobsWith(labels, node)) === 2);
  }

  async resolves(labels: Labels, node = 0): Promise<void> {
    await this.until(`the end of ${JSON.stringify(labels)}`, async () => (await this.#jobsWith(labels, node)) === 0);
  }

  /** Polls. The error of a timeout has the alerts, the failed scrapes and the nodes' last words. */
  async until(what: string, holds: () => Promise<boolean>, explain = (): string => ""): Promise<void> {
    const { prometheus, cluster } = this.#site;
    for (const endMs = performance.now() + TIMEOUT_MS; !(await holds()); await sleep(POLL_MS)) {
      if (performance.now() < endMs) continue;
      const alerts = (await prometheus.firing()).map(
        ({ alertname, kind = "", job, instance = "" }) => `firing: ${alertname} ${kind} ${job} ${instance}`,
      );
      const logs = cluster.nodes.map(({ id, index }) => `${id}:\n${cluster.lastLogLines(index)}`);
      const lines = [explain(), ...alerts, ...(await prometheus.scrapeErrors()), ...logs];
      throw new Error(`waited ${TIMEOUT_MS / 1000} s for ${what}\n${lines.join("\n")}`);
    }
  }

  /** Silence ends an alert too, so both jobs must have counted no subject, or have answers that lack the kind. */
  async #clears(kind: string, node: number): Promise<void> {
    const { prometheus } = this.#site;
    const instances = prometheus.jobs.map(({ static_configs: [all] }) => all?.targets[node]).join("|");
    const open = `strongroom_condition{kind="${kind}"} > 0 or strongroom_condition_unknown{kind="${kind}"} > 0`;
    const sound = `up{instance=~"${instances}"} == 1 unless on (instance) (${open})`;
    await this.until(`scrapes without ${kind}`, async () => (await prometheus.select(sound)).length === 2);
    await this.resolves({ alertname: "StrongroomCondition", kind }, node);
    // Other members may notice the end a moment later.
    await this.until(`status without ${kind}`, async () => !(await this.#site.status(node)).includes(`] ${kind}: `));
    this.cleared.add(kind);
  }

  async #jobsWith(labels: Labels, node: number): Promise<number> {
    const { prometheus } = this.#site;
    const alerts = (await prometheus.firing()).filter((alert) =>
      Object.entries(labels).every(([name, value]) => alert[name] === value),
    );
    return prometheus.jobs.filter(({ job_name, static_configs: [all] }) =>
      alerts.some(
        ({ job, instance }) => job === job_name && (instance === undefined || instance === all?.targets[node]),
      ),
    ).length;
  }
}
