/** A real Prometheus with the shipped alert rules. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { type RunningService, startService } from "@strongroom/network/testing";
import type { ScrapeJob } from "./scrape-jobs.ts";

export type Labels = Readonly<Record<string, string>>;

const RULES = join(import.meta.dirname, "../../../packaging/monitoring/alerts.yaml");

export class Prometheus {
  readonly jobs: readonly ScrapeJob[];
  readonly #service: RunningService;

  private constructor(jobs: readonly ScrapeJob[], service: RunningService) {
    this.jobs = jobs;
    this.#service = service;
  }

  /** With `isHurried`, it scrapes each second, and every alert fires after a second. The expressions stay as they are. */
  static async start(jobs: readonly ScrapeJob[], { isHurried }: { readonly isHurried: boolean }): Promise<Prometheus> {
    const interval = isHurried ? "1s" : "10s";
    const global = { scrape_interval: interval, scrape_timeout: interval, evaluation_interval: interval };
    const rules = readFileSync(RULES, "utf8");
    const files = {
      "prometheus.yml": JSON.stringify({ global, rule_files: ["alerts.yaml"], scrape_configs: jobs }),
      "alerts.yaml": isHurried ? rules.replaceAll(/^( +for:) \w+$/gm, "$1 1s") : rules,
    };
    return new Prometheus(jobs, await startService("prometheus", (port) => query(port, "up"), files));
  }

  /** Returns the labels of the series that an expression selects now. */
  select(expression: string): Promise<readonly Labels[]> {
    return query(this.#service.port, expression);
  }

  firing(): Promise<readonly Labels[]> {
    return this.select('ALERTS{alertstate="firing"}');
  }

  /** Returns the errors of the last scrapes. */
  async scrapeErrors(): Promise<readonly string[]> {
    const { activeTargets } = await get<{ activeTargets: readonly Labels[] }>(this.#service.port, "targets");
    return activeTargets.flatMap(({ scrapeUrl, lastError }) => (lastError ? `${scrapeUrl}: ${lastError}` : []));
  }

  stop(): Promise<void> {
    return this.#service.stop();
  }
}

async function query(port: number, expression: string): Promise<readonly Labels[]> {
  const path = `query?query=${encodeURIComponent(expression)}`;
  return (await get<{ result: readonly { metric: Labels }[] }>(port, path)).result.map(({ metric }) => metric);
}

async function get<T>(port: number, path: string): Promise<T> {
  const response = await fetch(`http://127.0.0.1:${port}/api/v1/${path}`);
  if (!response.ok) throw new Error(`Prometheus responds to ${path} with ${response.status}: ${await response.text()}`);
  return ((await response.json()) as { readonly data: T }).data;
}
