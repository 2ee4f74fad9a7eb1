/** The lifetimes and lockouts that are in effect at a mount: its own, or else those of the server's configuration. */
import { CATALOGUE } from "@strongroom/catalogue";
import { Failures } from "../failures.ts";
import type { PacedApi } from "../paced-api.ts";
import { type Body, get, type Place, pick } from "./kind.ts";
import { differences } from "./settings.ts";

export const LIFETIMES: readonly string[] = ["default_lease_ttl", "max_lease_ttl"];

/** What Vault, OpenBao and Strongroom have without any configuration. */
const STANDARD_TTL_SECONDS = 768 * 3600;
const STANDARD_LOCKOUT = {
  lockout_threshold: 5,
  lockout_duration: 900,
  lockout_counter_reset_duration: 900,
  lockout_disable: false,
};
export const LOCKOUT: readonly string[] = Object.keys(STANDARD_LOCKOUT);
const LOCKING = new Set(CATALOGUE.flatMap(({ type, locksOut }) => (locksOut ? type : [])));
const NANOSECONDS = 1e9;

const configurations = new WeakMap<PacedApi, Promise<Body | undefined>>();

/**
 * Returns the settings in effect at a mount, in seconds. `data` is its entry in the table of mounts. A setting that the token
 * cannot find out is missing.
 */
export async function inEffect(api: PacedApi, { namespace, path }: Place, data: Body): Promise<Body> {
  const config = (data["config"] ?? {}) as Body;
  // Below `sys/mounts/`, the tuning of an auth method needs no sudo.
  const tunePath = `${namespace}sys/mounts/${path.slice(`${namespace}sys/`.length).replace(/^mounts\//, "")}/tune`;
  const tuning = (await new Failures().attempt(tunePath, () => get(api, tunePath))) ?? config;
  const [usual = 0, max = 0] = LIFETIMES.map((name) => Number(tuning[name] ?? 0));
  const locks = path.startsWith(`${namespace}sys/auth/`) && LOCKING.has(String(data["type"]));
  return {
    ...(usual > 0 && { default_lease_ttl: Math.min(usual, max || usual) }),
    ...(max > 0 && { max_lease_ttl: max }),
    ...(locks && (await inheritedLockout(api, String(data["type"])))),
    ...ownLockout(config["user_lockout_config"]),
  };
}

/** Returns the configuration of the node that answers, or undefined if it does not show that to the token. */
export function configurationOf(api: PacedApi): Promise<Body | undefined> {
  const read = async (): Promise<Body | undefined> => {
    const { status, json } = await api.send({ method: "GET", path: "sys/config/state/sanitized", inRoot: true });
    return status === 200 ? (json?.data ?? {}) : undefined;
  };
  return configurations.getOrInsertComputed(api, read);
}

/** The names of the settings that `inEffect` could not find out. */
export function unknownSettings(mount: Body, isAuth: boolean): readonly string[] {
  const names = isAuth && LOCKING.has(String(mount["type"])) ? [...LIFETIMES, ...LOCKOUT] : LIFETIMES;
  return names.filter((name) => !Object.hasOwn(mount, name));
}

/** The settings of `wanted` with which a client has longer, or more attempts, at the mount `found`. */
export function looserSettings(found: Body, wanted: Body): readonly string[] {
  const isLocking = wanted["lockout_disable"] !== true;
  return differences(found, pick(wanted, [...LIFETIMES, ...(isLocking ? LOCKOUT : [])])).filter((name) => {
    const [here, there] = [Number(found[name]), Number(wanted[name])];
    return name.endsWith("_duration") ? here < there : here > there;
  });
}

/** The settings that a new mount would have by itself, at a server without a configuration of its own. */
export function standardFor(wanted: Body): Body {
  const max = Number(wanted["max_lease_ttl"] ?? STANDARD_TTL_SECONDS);
  const lifetimes = { default_lease_ttl: Math.min(max, STANDARD_TTL_SECONDS), max_lease_ttl: STANDARD_TTL_SECONDS };
  return { ...lifetimes, ...STANDARD_LOCKOUT };
}

/** The tuning that gives a mount the named settings of `wanted`. */
export function tuningFor(wanted: Body, names: readonly string[]): Body {
  const lifetimes = Object.entries(pick(wanted, LIFETIMES)).filter(([name]) => names.includes(name));
  const lockout = pick(pick(wanted, LOCKOUT), names);
  return {
    ...Object.fromEntries(lifetimes.map(([name, seconds]) => [name, `${String(seconds)}s`])),
    ...(Object.keys(lockout).length > 0 && { user_lockout_config: lockout }),
  };
}

/** A mount inherits what is 0. Vault and OpenBao begin each name with `user_`, and also inherit what is false. */
export function ownLockout(config: unknown): Body {
  const given = (config ?? {}) as Body;
  const known = LOCKOUT.map((name) => [name, given[name] ?? (given[`user_${name}`] || undefined)]);
  return Object.fromEntries(known.filter(([, value]) => value !== undefined && value !== 0));
}

async function inheritedLockout(api: PacedApi, type: string): Promise<Body> {
  const blocks = await lockoutBlocks(api);
  if (blocks === undefined) return {};
  const block = blocks.find((one) => one["type"] === type) ?? blocks.find((one) => one["type"] === "all") ?? {};
  const own = ownLockout({
    user_lockout_threshold: block["lockout_threshold"],
    user_lockout_duration: Math.ceil(Number(block["lockout_duration"]) / NANOSECONDS),
    user_lockout_counter_reset_duration: Math.ceil(Number(block["lockout_counter_reset"]) / NANOSECONDS),
    user_lockout_disable: block["disable_lockout"],
  });
  return { ...STANDARD_LOCKOUT, ...own };
}

/** The `user_lockout` blocks of the server's configuration. Undefined if the server does not show them to the token. */
async function lockoutBlocks(api: PacedApi): Promise<readonly Body[] | undefined> {
  const configuration = await configurationOf(api);
  if (configuration === undefined) return undefined;
  // Vault and OpenBao omit an empty list.
  const blocks = configuration["user_lockout_configs"];
  return Array.isArray(blocks) ? (blocks as readonly Body[]) : [];
}
