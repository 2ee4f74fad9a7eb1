/** Connects to the first server that answers. Connections are not shared, because a bind changes their identity. */
import { type MountInfo, WAIT_LIMIT_MS, type Wait } from "@strongroom/logical";
import { asError, orUndefined, Slots } from "@strongroom/runtime";
import { Channel } from "./channel.ts";
import type { Directory } from "./directory.ts";
import { DirectoryError } from "./directory-error.ts";
import { type ConnectionSettings, serversOf } from "./settings.ts";

/** The longest wait for a server that is not the last, so that the request has time left for the others. */
const FAILOVER_MS = 3000;

/** Further requests of a mount wait in order, so that a server that hangs does not collect connections. */
const MAX_CONNECTIONS = 32;

const slots = new Slots(MAX_CONNECTIONS);

export interface DirectoryWait extends Wait {
  /** The mount whose connections are counted. Callers without one share a count for each `url` and `binddn`. */
  readonly mount?: Pick<MountInfo, "uuid">;
}

/** Runs `work` once, on an anonymous connection that is closed afterwards. Throws `DirectoryError`. */
export async function withDirectory<T>(
  settings: ConnectionSettings & { readonly binddn?: string },
  { signal, mount }: DirectoryWait,
  work: (directory: Directory) => Promise<T>,
): Promise<T> {
  const release = await slots.take(signal, mount?.uuid ?? `${settings.url} ${settings.binddn}`).catch(() => {
    throw new DirectoryError("cannot connect to the directory: the server did not answer in time");
  });
  return onFirstServer(settings, signal, work).finally(release);
}

/** True if the server refuses `password` and accepts `old`. That second bind also resets the count of a lockout. */
export function acceptsOnlyOld(
  settings: ConnectionSettings,
  { dn, password, old }: Readonly<Record<"dn" | "old" | "password", string>>,
  wait: Wait,
): Promise<boolean> {
  return withDirectory(
    settings,
    wait,
    async (directory) => !(await directory.accepts({ dn, password })) && directory.accepts({ dn, password: old }),
  );
}

/** True if `text` is a search filter (RFC 4515). Contacts no server. */
export async function isFilter(text: string): Promise<boolean> {
  const { parseFilter } = await import("./directory.ts");
  if (orUndefined(() => parseFilter(text)) === undefined) return false;
  // The parser overlooks a missing parenthesis at the end.
  return text.split("(").length === text.split(")").length;
}

async function onFirstServer<T>(
  settings: ConnectionSettings,
  signal: AbortSignal,
  work: (directory: Directory) => Promise<T>,
): Promise<T> {
  const protocol = await import("./directory.ts");
  const within = (seconds: number, limitMs: number): AbortSignal =>
    AbortSignal.any([signal, AbortSignal.timeout(Math.min(seconds * 1000 || limitMs, limitMs))]);
  const servers = serversOf(settings);
  const failures: string[] = [];
  for (const server of servers) {
    const isLast = server === servers.at(-1);
    const channel = new Channel(server);
    const directory = new protocol.Directory(channel, server, settings);
    try {
      const limit = within(settings.connection_timeout, isLast ? WAIT_LIMIT_MS : FAILOVER_MS);
      await channel.until(limit, () => directory.open({ probe: !isLast }));
    } catch (error) {
      failures.push(asError(error).message);
      continue;
    }
    try {
      return await channel.until(within(settings.request_timeout, WAIT_LIMIT_MS), () => work(directory));
    } finally {
      channel.close();
    }
  }
  throw new DirectoryError(`cannot connect to the directory: ${failures.join("; ")}`);
}
