/** The settings of a rollout, which `run` takes from flags and the agent from its `rollout` block. */

/** Resolves with undefined if the instance is healthy, and otherwise with the reason. The reason contains no secret. */
export type HealthProbe = (signal: AbortSignal) => Promise<string | undefined>;

export type HealthCheck = { readonly url: string } | { readonly command: readonly string[] };

export interface GroupSettings {
  readonly name: string;
  readonly maxUnavailable: number;
  readonly check: HealthCheck | undefined;
  /** How long an instance must stay healthy before the next one begins. */
  readonly minHealthyMs: number;
  /** The time after the restart or reload in which that must have happened. */
  readonly healthTimeoutMs: number;
}

export interface RolloutSettings {
  readonly group: GroupSettings | undefined;
  /** The longest random delay before a change. */
  readonly splayMs: number;
}

/** The settings as an operator gives them, by the keys of the agent. Durations are in milliseconds. */
export interface GivenRollout {
  readonly group: string | undefined;
  readonly max_unavailable: number | undefined;
  readonly health_url: string | undefined;
  readonly health_command: readonly string[] | undefined;
  readonly min_healthy_time: number | undefined;
  readonly health_timeout: number | undefined;
  readonly splay: number | undefined;
}

const DAY_MS = 86_400_000;
const MAX_UNAVAILABLE = 256;

/** Checks the settings and adds the defaults. `spell` gives the name of a key in messages. `fail` receives each mistake. */
export function rolloutSettingsOf(
  given: GivenRollout,
  spell: (key: keyof GivenRollout) => string,
  fail: (problem: string) => void,
): RolloutSettings {
  const { group: name, splay: splayMs = 0, ...ofGroup } = given;
  for (const key of ["splay", "health_timeout"] as const) {
    if ((given[key] ?? 0) > DAY_MS) fail(`${spell(key)} can be at most 24h`);
  }
  if (name === undefined) {
    const [key] = Object.entries(ofGroup).find(([, value]) => value !== undefined) ?? [];
    if (key !== undefined) fail(`${spell(key as keyof GivenRollout)} needs ${spell("group")}`);
    return { group: undefined, splayMs };
  }
  const { max_unavailable: maxUnavailable = 1, health_url: url, health_command: command } = given;
  const { min_healthy_time: minHealthyMs = 5000, health_timeout: healthTimeoutMs = 120_000 } = given;
  if (!/^\w[\w.-]{0,127}$/.test(name)) {
    fail(`${spell("group")} must have 1 to 128 letters, digits, underscores, dots or hyphens`);
  }
  if (!(maxUnavailable >= 1 && maxUnavailable <= MAX_UNAVAILABLE)) {
    fail(`${spell("max_unavailable")} must be from 1 to ${MAX_UNAVAILABLE}`);
  }
  if (url !== undefined && command !== undefined)
    fail(`give ${spell("health_url")} or ${spell("health_command")}, not both`);
  const parsed = url === undefined ? undefined : URL.parse(url);
  if (parsed !== undefined && !(/^https?:$/.test(parsed?.protocol ?? "") && !parsed?.username && !parsed?.password)) {
    fail(`${spell("health_url")} must be a URL such as http://127.0.0.1:8080/health, without a user or password`);
  }
  if (minHealthyMs >= healthTimeoutMs) {
    fail(`${spell("health_timeout")} must be longer than ${spell("min_healthy_time")}`);
  }
  const check = url === undefined ? command && { command } : { url };
  return { group: { name, maxUnavailable, check, minHealthyMs, healthTimeoutMs }, splayMs };
}
