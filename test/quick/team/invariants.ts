/** Compares the server with the ledger after each step. `Team` checks the approvals when it enters a change. */

import { Violation } from "../model/violation.ts";
import { type Data, KEPT, type Person, pathOf, type Secret, shown } from "./ledger.ts";
import { judgeLog } from "./log.ts";
import type { Team } from "./team.ts";

interface Metadata {
  readonly current_version: number;
  readonly versions: Readonly<Record<string, { readonly deletion_time: string; readonly destroyed: boolean }>>;
}

/** How often an invariant had something to check. */
export type Check =
  | "a follower has the value of its source"
  | "the log has a protected change"
  | "a known value is due"
  | "a search names a reader"
  | "a search names a writer";

/** The scheduler rests so long between two runs of one job. */
const JOB_PAUSE_MS = 1000;

export class Judge {
  readonly #team: Team;
  readonly #count: (check: Check) => void;
  #index = -1;
  /** What was last compared of each secret. */
  readonly #compared = new Map<Secret, string>();
  readonly #searched = new Map<Secret, string>();
  readonly #createdTimes = new Map<Secret, string | undefined>();

  constructor(team: Team, count: (check: Check) => void) {
    this.#team = team;
    this.#count = count;
    this.#index = team.server.index;
    for (const secret of team.ledger.secrets.values()) this.#compared.set(secret, stateOf(secret));
  }

  /** A secret whose entry in the ledger has not changed gets a shorter check, except at the end. */
  async judge({ isLast }: { readonly isLast: boolean }): Promise<void> {
    const { server, ledger } = this.#team;
    await server.runJobs();
    const secrets = [...ledger.secrets.values()];
    if (isLast || server.index !== this.#index) {
      this.#index = server.index;
      await this.#followCopies();
      if (isLast) await this.#judgeNames();
      await this.#judgeAllValues(secrets, isLast);
      if (secrets.some((secret) => this.#lags(secret))) {
        server.advance(JOB_PAUSE_MS);
        await server.runJobs();
        await this.#judgeAllValues(secrets, isLast);
      }
      for (const secret of secrets) this.#judgeFollower(secret);
      await this.#judgeDue(secrets);
      for (const secret of isLast ? [...secrets, ...ledger.trash] : []) {
        await judgeLog(this.#team, secret, secrets.includes(secret));
        if (secret.protectedChanges.length > 0) this.#count("the log has a protected change");
      }
    }
    for (const secret of secrets) await this.#judgeSearch(secret, isLast);
  }

  /** A secret at the name of a deleted source counts as that only if it has its time of creation, as a copy has. */
  async #followCopies(): Promise<void> {
    const { server, ledger } = this.#team;
    const times = this.#createdTimes;
    for (const secret of ledger.secrets.values()) {
      if (!secret.hasVersions || times.has(secret)) continue;
      times.set(secret, (await server.read<{ created_time?: string }>(pathOf(secret.name, "metadata"))).created_time);
    }
    for (const source of [...ledger.secrets.values(), ...ledger.trash].flatMap(({ follows }) => [
      ...follows.values(),
    ])) {
      const namesake = ledger.secrets.get(source.secret.name);
      if (namesake !== undefined && times.get(namesake) === times.get(source.secret)) source.secret = namesake;
    }
  }

  /** A secret that no request has asked for stays, so the end finds it. */
  async #judgeNames(): Promise<void> {
    const { server, ledger } = this.#team;
    const names = new Set<string>();
    for (const mount of Object.keys(KEPT)) for (const name of await server.scan(mount)) names.add(name);
    const expected = new Set(ledger.secrets.keys());
    const [[strange], [missing]] = [names.difference(expected), expected.difference(names)];
    if (strange !== undefined)
      throw new Violation(`${strange} exists, although no request should have left a secret there`);
    if (missing !== undefined) throw new Violation(`${missing} is gone`);
  }

  async #judgeAllValues(secrets: readonly Secret[], isLast: boolean): Promise<void> {
    const added = new Map<Secret, readonly Data[]>();
    for (const secret of secrets) added.set(secret, await this.#judgeValues(secret, isLast));
    for (const [secret, versions] of added) judgeJobs(secret, versions);
  }

  /** Enters the versions that jobs have written. Returns them, after the one before. */
  async #judgeValues(secret: Secret, isLast: boolean): Promise<readonly Data[]> {
    const { server } = this.#team;
    const { name } = secret;
    const { data, version: current = secret.current } = await server.dataOf(name);
    const added = [secret.data ?? {}];
    while (secret.current < current) {
      const next = secret.current + 1 === current ? data : (await server.dataOf(name, secret.current + 1)).data;
      if (next === undefined) secret.current++;
      else secret.write(next);
      if (next !== undefined) added.push(next);
    }
    if (shown(data) !== shown(secret.data))
      throw new Violation(`${name} has ${shown(data)} in place of ${shown(secret.data)}`);
    if (secret.hasVersions && (isLast || this.#compared.get(secret) !== stateOf(secret)))
      await this.#judgeVersions(secret, isLast);
    this.#compared.set(secret, stateOf(secret));
    return added;
  }

  async #judgeVersions({ name, versions, current }: Secret, readsData: boolean): Promise<void> {
    const { server } = this.#team;
    const metadata = await server.read<Metadata>(pathOf(name, "metadata"));
    for (const [number, { data, state }] of versions) {
      const found = metadata.versions?.[number];
      const actual = found?.destroyed !== false ? "destroyed" : found.deletion_time === "" ? "live" : "deleted";
      if (actual !== state)
        throw new Violation(`version ${number} of ${name} is ${found ? actual : "gone"}, and should be ${state}`);
      if (!readsData || state !== "live" || number === current) continue;
      const stored = (await server.dataOf(name, number)).data;
      if (shown(stored) !== shown(data))
        throw new Violation(`version ${number} of ${name} has ${shown(stored)} in place of ${shown(data)}`);
    }
  }

  /** Yields the followed keys of a secret whose sources have a value. */
  *#followedValues(follower: Secret): Generator<{ key: string; source: Secret; sourceKey: string; value: string }> {
    const { secrets } = this.#team.ledger;
    for (const [key, { secret: source, key: sourceKey }] of follower.follows) {
      const value = secrets.get(source.name) === source ? source.data?.[sourceKey] : undefined;
      if (value !== undefined && follower.data !== undefined) yield { key, source, sourceKey, value };
    }
  }

  #lags(follower: Secret): boolean {
    return this.#followedValues(follower).some(({ key, value }) => follower.data?.[key] !== value);
  }

  #judgeFollower(follower: Secret): void {
    for (const { key, source, sourceKey, value } of this.#followedValues(follower)) {
      if (follower.data?.[key] !== value) {
        const has = `${key}=${follower.data?.[key]}`;
        throw new Violation(`${follower.name} has ${has}, but its source ${source.name} has ${sourceKey}=${value}`);
      }
      if (source.marked.has(value)) follower.marked.add(value);
      this.#count("a follower has the value of its source");
    }
  }

  async #judgeDue(secrets: readonly Secret[]): Promise<void> {
    const { server, ledger } = this.#team;
    let due: readonly { readonly name: string; readonly detail: string }[] | undefined;
    for (const { name, data = {}, marked } of secrets) {
      for (const [key, value] of Object.entries(data)) {
        const leaver = [...ledger.leavers].find((who) => ledger.known[who].has(value));
        if (leaver === undefined && !marked.has(value)) continue;
        due ??= (await server.read<{ items: typeof due }>("sys/expiring")).items ?? [];
        if (!due.some((item) => item.name === pathOf(name) && item.detail.includes("knows its value")))
          throw new Violation(`${leaver ?? "a former editor"} knows ${key}=${value} of ${name}, but it is not due`);
        this.#count("a known value is due");
      }
    }
  }

  /** Searches when the name or the people of a secret have changed. Other secrets may hide them later, so the end does too. */
  async #judgeSearch(secret: Secret, isLast: boolean): Promise<void> {
    const { name, readers, knowers } = secret;
    const people = [...knowers].filter((who) => who !== "admin");
    const state = [name, people, [...readers].filter((who) => who !== "admin")].join(" ");
    if (people.length === 0 || (!isLast && this.#searched.get(secret) === state)) return;
    this.#searched.set(secret, state);
    if (people.some((who) => readers.has(who))) {
      await requireFound(this.#team, { path: name, readers: "true" }, readers);
      this.#count("a search names a reader");
    }
    if (people.some((who) => !readers.has(who))) {
      await requireFound(this.#team, { path: name, readers: "true", who_knows: "true" }, knowers);
      this.#count("a search names a writer");
    }
  }
}

/** Throws `Violation` unless a search of the audit trail names these people. */
export async function requireFound(
  { server }: Team,
  query: Readonly<Record<string, string>>,
  people: ReadonlySet<Person>,
): Promise<void> {
  const { requests = [] } = await server.read<{ requests: { entity_id: string }[] }>("sys/audit-search", query);
  for (const who of people) {
    if (who === "admin" || requests.some(({ entity_id: id }) => id === server.idOf(who))) continue;
    const asked = "who_knows" in query ? "those who know" : "the readers of";
    throw new Violation(`the search for ${asked} ${query["path"]} omits ${who}`);
  }
}

/** A job may change only a rotated key, or give a followed key a value of its own source. */
function judgeJobs({ name, rotatedKey, follows }: Secret, [first = {}, ...added]: readonly Data[]): void {
  let before = first;
  for (const data of added) {
    for (const key of Object.keys({ ...before, ...data })) {
      const value = data[key];
      if (value === before[key] || (value !== undefined && key === rotatedKey)) continue;
      if (value !== undefined && follows.get(key)?.secret.keptValues.includes(value)) continue;
      throw new Violation(`${name} has got ${key}=${value} in place of ${before[key]}, from no request or own source`);
    }
    before = data;
  }
}

function stateOf({ name, versions }: Secret): string {
  return [name, ...[...versions].map(([number, { state }]) => `${number} ${state}`)].join();
}
