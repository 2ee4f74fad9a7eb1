import { parseDuration } from "@strongroom/runtime";
import { nodeClock } from "@strongroom/runtime/node";
import { type Command, defineCommand } from "../../command.ts";
import { EXIT, LocalError, RemoteError } from "../../errors.ts";
import { CONNECTION_FLAGS, connectionFrom } from "../../http/connection.ts";
import { fullPath } from "../../http/kv-path.ts";
import { ServerApi } from "../../http/server-api.ts";
import type { Context } from "../../input/context.ts";
import { FORMAT_FLAG, formatFrom } from "../../output/format.ts";
import { print, printDone } from "../../output/output.ts";
import { ProgressBar } from "../../output/progress-bar.ts";
import { pause } from "../../wait.ts";
import { EXIT_INCOMPLETE } from "../audit/records.ts";
import { CURRENT_SHOWN, consumersText, isDone, type Listing, type Readers, readersText } from "./consumers-text.ts";

const POLL_MS = 500;
/** A large listing is asked for less often, so that waiting takes a small part of a worker's time. */
const REST_FACTOR = 4;
/** The parts of the API's paths that lie between a mount and a name, by the type of the mount. */
const SECTIONS: Readonly<Record<string, RegExp>> = {
  database: /^static-(?:creds|roles)(?:\/|$)/,
  ldap: /^static-(?:cred|role)(?:\/|$)/,
  openldap: /^static-(?:cred|role)(?:\/|$)/,
};

export const consumers: Command = defineCommand({
  usage: "[options] PATH",
  description: `Lists the consumers of a KV secret, a folder or a static role, and the version that each has delivered. The agent, \`run\`, the Kubernetes parts and the client library report it. Clients that have read the secret without reporting are listed too, if the token may search the audit trail.

Exit codes with -wait: 0 once all reporting consumers have the current version, 3 at the timeout or if none reports, 1 and 2 for errors.

  strongroom consumers secret/app
  strongroom consumers -wait database/static-creds/app
  strongroom consumers -forget=web-3 secret/app`,
  flags: {
    ...CONNECTION_FLAGS,
    ...FORMAT_FLAG,
    wait: { kind: "switch", help: "Wait until all consumers have the current version." },
    timeout: { kind: "string", value: "DURATION", help: "The longest wait (default 10m); 0 for no limit." },
    all: { kind: "switch", help: "List all consumers, also many current ones and those that have stopped." },
    since: { kind: "string", value: "TIME", help: "Search for readers since then (default 24h); 0 for no search." },
    forget: { kind: "string", value: "HOST[/INSTANCE]", help: "Mark a consumer that is gone for good as stopped." },
  },
  positional: { min: 1, max: 1 },
  async run(context, { flags, positional: [given = ""] }) {
    const format = formatFrom(context, flags.format);
    const { timeout = "10m", since = "24h", all } = flags;
    const timeoutSeconds = parseDuration(timeout);
    if (timeoutSeconds === undefined || timeoutSeconds < 0)
      throw new LocalError("-timeout must be a duration, such as 10m.");
    if (flags.timeout !== undefined && !flags.wait) throw new LocalError("-timeout needs -wait.");
    if (flags.forget !== undefined && flags.wait) throw new LocalError("-forget and -wait exclude each other.");
    const api = new ServerApi(connectionFrom(context, flags));
    const path = await consumedPath(api, given);
    if (flags.forget !== undefined) return printDone(context, format, await forget(api, path, flags.forget));
    const timeoutMs = timeoutSeconds * 1000 || Number.POSITIVE_INFINITY;
    if (flags.wait) await waitForAll(context, { api, path, timeoutMs });
    const body = await list(api, path, format === "table" && !all ? { limit: String(CURRENT_SHOWN) } : {});
    const listing = body.data as unknown as Listing;
    // The search of the audit trail takes longer, so the table of reports does not wait for it.
    if (format === "table")
      await print(context, format, { body, table: () => `${consumersText(path, listing, { all })}\n` });
    const unreported = since === "0" ? undefined : await readersOf(api, path, since);
    const whole = format === "table" ? {} : { ...body, data: { ...body.data, unreported: unreported ?? null } };
    await print(context, format, { body: whole, table: () => `${readersText(unreported)}\n` });
    return !flags.wait || isDone(listing) ? EXIT.ok : EXIT_INCOMPLETE;
  },
});

/** Takes the paths that read a secret too, such as `secret/data/app` and `database/static-creds/app`. */
async function consumedPath(api: ServerApi, given: string): Promise<string> {
  const full = fullPath(given, undefined);
  const request = { method: "GET", path: `sys/internal/ui/mounts/${full}`, preflight: true } as const;
  const { path: mount, type, options } = (await api.call(request, [403, 404])).json?.data ?? {};
  if (typeof mount !== "string" || !full.startsWith(mount)) return full;
  const name = full.slice(mount.length);
  const isVersioned = type === "kv" && (options as { readonly version?: string } | null)?.version === "2";
  if (!isVersioned) return mount + name.replace(SECTIONS[String(type)] ?? "", "");
  if (!name.startsWith("data/")) return full;
  // The mount may have a folder with that name.
  const { data } = await list(api, full, { limit: "0" });
  return Object.values((data as unknown as Listing).counts).some(Boolean) ? full : mount + name.slice("data/".length);
}

async function list(api: ServerApi, path: string, query: Readonly<Record<string, string>>) {
  const request = { method: "GET", path: `sys/consumers/${path}`, query } as const;
  const response = await api.call(request, [404]);
  if (response.json?.data?.["counts"] !== undefined) return response.json;
  if (response.json?.errors?.[0]?.includes("no mount")) throw api.failure(request, response);
  throw new RemoteError("The server keeps no reports of consumers. They need release 0.4.0 or later.", response.status);
}

async function waitForAll(
  { terminal }: Context,
  { api, path, timeoutMs }: { readonly api: ServerApi; readonly path: string; readonly timeoutMs: number },
): Promise<void> {
  const endMs = nodeClock.monotonicMs() + timeoutMs;
  let bar: ProgressBar | undefined;
  try {
    for (;;) {
      const startMs = nodeClock.monotonicMs();
      const { current, outdated, silent } = ((await list(api, path, { limit: "0" })).data as unknown as Listing).counts;
      const nowMs = nodeClock.monotonicMs();
      if (outdated + silent === 0 || nowMs >= endMs) return;
      // Consumers come and go, so each count gets a bar of its own.
      bar = new ProgressBar(terminal, "Current consumers", current + outdated + silent);
      bar.add(current);
      await pause(Math.min(endMs - nowMs, Math.max(POLL_MS, REST_FACTOR * (nowMs - startMs))));
    }
  } finally {
    bar?.end();
  }
}

/** A token that may not search the audit trail still gets the reports. */
async function readersOf(api: ServerApi, path: string, since: string): Promise<Readers> {
  const { status, json } = await api.call(
    { method: "GET", path: "sys/unreported-readers", query: { path, since } },
    [403, 404],
  );
  if (status < 400) return json?.data as unknown as Readers;
  const message = "the search needs read and sudo on sys/audit-tail";
  return { readers: [], complete: false, gaps: [{ node: "", kind: "denied", message }] };
}

async function forget(api: ServerApi, path: string, consumer: string): Promise<string> {
  let total = 0;
  for (let remaining = 1; remaining > 0; ) {
    const { json } = await api.call({ method: "DELETE", path: `sys/consumers/${path}`, query: { consumer } });
    total += Number(json?.data?.["forgotten"]);
    remaining = Number(json?.data?.["remaining"]);
  }
  if (total === 0) throw new RemoteError(`No consumer of ${path} is named ${JSON.stringify(consumer)}.`, 404);
  return `Marked ${total} ${total === 1 ? "report" : "reports"} as stopped. A consumer that reports again is listed again.`;
}
