/** The commands `kv copy` and `kv move`. */

import { scan } from "@strongroom/client/commands";
import { BATCH_WRITES, BatchWriter, type PacedApi } from "@strongroom/transfer";
import { LocalError, RemoteError } from "../../errors.ts";
import { endpoint, fullPath, type KvPath, kvPath, MOUNT_FLAG, nameOf, namespaceOf } from "../../http/kv-path.ts";
import { type ApiBody, ServerApi } from "../../http/server-api.ts";
import { FORMAT_FLAG } from "../../output/format.ts";
import { print, printDone } from "../../output/output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";
import { warn } from "../common/shared-folder.ts";
import { transferApi } from "../common/transfer-api.ts";
import { copyThroughClient, lacksCopies } from "./client-copy.ts";
import { findSource } from "./folder-slash.ts";
import { MOVE_FLAGS, type MoveFlags, printMovePlan, requireMovableInSteps, withForceHint } from "./move-plan.ts";
import { prepareShares, SHARES_FLAG } from "./moved-shares.ts";

const TOO_LARGE = 413;
const WORDS = { copy: ["Copies", "copied"], move: ["Moves", "moved"] } as const;

export function kvTransferCommand(kind: "copy" | "move"): Command {
  const [verb, done] = WORDS[kind];
  return defineApiCommand({
    usage: "[options] SOURCE DESTINATION",
    description: `${verb} a secret, or a folder if SOURCE ends in "/", with all versions and metadata, also to another KV engine with versions in the same namespace. The server does this in one atomic request, and the values do not leave it. A DESTINATION that ends in "/" is a folder. No secret is replaced.${kind === "copy" ? " Vault and OpenBao cannot do this, so there the command reads and writes each version itself." : " A move takes along rotations, references, marks and links, and the shares, approvers and deleted secrets of a folder. It is refused if one of them cannot go, or if it would shed a gate. Open requests for approval end. While a running program uses the old path, it needs -force."}

The token needs "update" on ${kind}/SOURCE, and "create" on data/ and metadata/ of the destination${kind === "move" ? ', and "delete" on metadata/ of the source' : ""}. A folder needs these for each secret, and "list". Deleted versions need "update" on undelete/ of the source. A token that may not read the source needs "sudo" on ${kind}/SOURCE; grant that only where you would grant "read".

  strongroom kv ${kind} secret/app secret/archive/app
  strongroom kv ${kind} secret/team/ archive/team/`,
    flags: {
      ...FORMAT_FLAG,
      ...MOUNT_FLAG,
      ...(kind === "move" && { ...SHARES_FLAG, ...MOVE_FLAGS }),
      "one-by-one": {
        kind: "switch",
        help: `Use a request for each ${BATCH_WRITES} secrets, for a folder that is too large for one. If the command is interrupted, repeat it to continue.`,
      },
      "skip-existing": { kind: "switch", help: "Leave out secrets that exist at the destination." },
    },
    paths: { SOURCE: "folder", DESTINATION: "folder" },
    async run(context, { readConnection, flags, format, positional }) {
      const connection = readConnection();
      const api = new ServerApi({ ...connection, isBulk: true });
      const { found, source, destination } = await findSource(api, kind, { positional, mount: flags.mount });
      const recursive = found.name === "" || source.endsWith("/");
      const from = recursive && found.name !== "" ? { ...found, name: found.name.replace(/\/?$/, "/") } : found;
      const name = !recursive && destination.endsWith("/") ? from.name.slice(from.name.lastIndexOf("/") + 1) : "";
      const fullTarget = fullPath(destination + name, flags.mount);
      const { namespace, target } = await inNamespaceOf(api, from, fullTarget);
      const options = { recursive, skip_existing: flags["skip-existing"] };
      const inSteps = flags["one-by-one"] && recursive;
      // The server sees only single secrets then. A repeated command would take the copies for further sources.
      if (inSteps && `${fullPath(destination, flags.mount)}/`.startsWith(from.mount + from.name)) {
        throw new LocalError("DESTINATION is inside the folder SOURCE. Choose a folder outside it.");
      }
      const { shares: choice, plan = false, force = false } = flags as unknown as MoveFlags;
      const moving = { source: nameOf(from), destination: fullTarget, isFolder: recursive, inSteps, choice };
      const skipExisting = flags["skip-existing"] || (inSteps && kind === "copy");
      const fieldsOf = (leavesShares: boolean) => ({
        skip_existing: skipExisting,
        ...(leavesShares && { leave_shares: true }),
        ...(force && { force }),
      });
      const whole = { ...fieldsOf(choice !== undefined), recursive, destination: target };
      const request =
        choice === "only" ? undefined : ({ operation: "update", path: pathOf(from, kind), body: whole } as const);
      const question = {
        namespace,
        source: nameOf(from).slice(namespace.length),
        destination: target,
        ...options,
        request,
      };
      if (plan) return await printMovePlan(context, { connection, format, force }, question, moving);
      const canWait = connection.approval !== undefined;
      const endsWithFolder =
        kind === "move" &&
        inSteps &&
        choice !== "only" &&
        (await requireMovableInSteps(api, question, { force, canWait }));
      const moveShares = kind === "move" ? await prepareShares(context, connection, moving) : undefined;
      if (choice === "only")
        return printDone(context, format, (await moveShares?.())?.trimEnd() || "There is no share to move.");
      const asked = fieldsOf(choice !== undefined || (inSteps && moveShares !== undefined));
      const atServer = inSteps
        ? each({ api, paced: transferApi(connection, 0) }, kind, from, { target, asked, endsWithFolder }).catch(
            (error: unknown) => {
              if (endsWithFolder)
                warn(context, ["Some secrets may have moved. Repeat the command to move the others."]);
              throw error;
            },
          )
        : transfer(api, kind, from, whole);
      const body = await atServer.catch(withForceHint).catch(async (error: unknown) => {
        if (kind !== "copy" || !(await lacksCopies(api, error))) throw error;
        const to = await kvPath(api, fullTarget, undefined, "versions");
        const names = recursive ? await namesIn(api, from) : [""];
        const copied = await copyThroughClient(transferApi(connection, 0), { from, to, names, skipExisting });
        if (copied === undefined) throw nothingAt(from);
        return copied;
      });
      const { secrets = 0, skipped = 0 } = (body.data ?? {}) as Partial<Counts>;
      const left =
        skipped === 0 ? "" : ` ${skipped} existed at the destination and ${skipped === 1 ? "was" : "were"} left out.`;
      const shares = (await moveShares?.(skipped > 0)) ?? "";
      return print(context, format, {
        body,
        table: () => `Success! ${secrets} ${secrets === 1 ? "secret was" : "secrets were"} ${done}.${left}\n${shares}`,
      });
    },
  });
}

/**
 * Returns the destination as the server takes it, which is relative to the namespace of the source. Throws `LocalError` if
 * it lies in another one.
 */
async function inNamespaceOf(
  api: ServerApi,
  source: KvPath,
  destination: string,
): Promise<{ readonly namespace: string; readonly target: string }> {
  const namespace = (await namespaceOf(api, source.mount)) ?? "";
  // Without a mount at the destination, the server names the fault.
  const other = (await namespaceOf(api, destination)) ?? namespace;
  if (other === namespace && destination.startsWith(namespace))
    return { namespace, target: destination.slice(namespace.length) };
  throw new LocalError(
    `${source.mount}${source.name} and ${destination} are not in the same namespace. To copy secrets between namespaces, use \`strongroom export\` and \`strongroom import\` with -namespace and -remote-namespace.`,
  );
}

interface Apis {
  readonly api: ServerApi;
  readonly paced: PacedApi;
}

interface Steps {
  readonly target: string;
  readonly asked: { readonly skip_existing: boolean };
  /** The last requests name the folder, and so take along what belongs to that, such as its secrets in the trash. */
  readonly endsWithFolder: boolean;
}

interface Counts {
  readonly secrets: number;
  readonly versions: number;
  readonly skipped: number;
}

async function transfer(
  api: ServerApi,
  kind: "copy" | "move",
  from: KvPath,
  body: { readonly destination: string; readonly recursive: boolean; readonly in_steps?: true },
): Promise<ApiBody> {
  const request = { method: "PUT", path: pathOf(from, kind), body: JSON.stringify(body) } as const;
  const response = await api.call(request, [404, TOO_LARGE]);
  if (response.status === TOO_LARGE && body.recursive && !body.in_steps) {
    throw new RemoteError(
      `${api.failure(request, response).message}\n\nTo use several requests, give -one-by-one.`,
      TOO_LARGE,
    );
  }
  if (response.status === TOO_LARGE) throw api.failure(request, response);
  if (response.status === 404) throw nothingAt(from);
  return response.json ?? {};
}

/** Transfers one secret. It waits for a rate limit, which the refused batch before it may have used up. */
async function transferOne({ api, paced }: Apis, kind: "copy" | "move", from: KvPath, body: object): Promise<ApiBody> {
  const request = { method: "PUT", path: endpoint(from, kind), body: JSON.stringify(body) } as const;
  const response = await paced.send(request);
  if (response.status === 404) throw nothingAt(from);
  if (response.status >= 300) throw api.failure(request, response);
  return response.json ?? {};
}

/** A secret that was moved is no longer listed, so a repeated command continues where the last one ended. */
async function each(
  { api, paced }: Apis,
  kind: "copy" | "move",
  from: KvPath,
  { target, asked, endsWithFolder }: Steps,
): Promise<ApiBody> {
  // An interrupted move may have left only secrets in the trash.
  const names = endsWithFolder ? ((await scanned(api, from)) ?? []).slice(0, -1) : await namesIn(api, from);
  const batches = new BatchWriter(api);
  const total = { secrets: 0, versions: 0, skipped: 0 };
  const warnings: string[] = [];
  for (let start = 0; start < names.length; start += BATCH_WRITES) {
    const steps = names.slice(start, start + BATCH_WRITES).map((name) => ({
      name,
      source: { ...from, name: from.name + name },
      body: { destination: `${target.replace(/\/?$/, "/")}${name}`, recursive: false, ...asked },
    }));
    const results = await batches.write(new Map(steps.map(({ source, body }) => [endpoint(source, kind), body])));
    for (const [index, { name, source, body }] of steps.entries()) {
      const one = results?.[index] ?? (await transferOne({ api, paced }, kind, source, body));
      for (const [key, count] of Object.entries(one.data ?? {})) total[key as keyof Counts] += Number(count);
      warnings.push(...(one.warnings ?? []).map((warning) => `${name}: ${warning}`));
    }
  }
  for (let isLeft = endsWithFolder; isLeft; ) {
    // The server moves no shares to a folder that has secrets, and the single requests have warned of what they shed.
    const leaves = names.length > 0 && { leave_shares: true };
    const last = await transfer(api, kind, from, {
      ...asked,
      ...leaves,
      recursive: true,
      in_steps: true,
      destination: target,
    });
    const { secrets, versions, skipped } = last.data as unknown as Counts;
    isLeft = last.data?.["incomplete"] === true;
    // That request finds the skipped secrets again.
    Object.assign(total, { secrets: total.secrets + secrets, versions: total.versions + versions, skipped });
    warnings.push(...(last.warnings ?? []));
  }
  return { data: total, ...(warnings.length > 0 && { warnings }) };
}

function pathOf(source: KvPath, kind: "copy" | "move"): string {
  return endpoint(source, kind).replace(/\/$/, "");
}

async function namesIn(api: ServerApi, folder: KvPath): Promise<readonly string[]> {
  const names = await scanned(api, folder);
  if (names === undefined) throw nothingAt(folder);
  return names;
}

async function scanned(api: ServerApi, folder: KvPath): Promise<readonly string[] | undefined> {
  const { answer, body } = await scan(api, endpoint(folder, "metadata"));
  if (answer.status === 404) return undefined;
  return (body.data?.["keys"] ?? []) as readonly string[];
}

function nothingAt({ mount, name }: KvPath): RemoteError {
  return new RemoteError(`No secret found at ${mount}${name}`, 404);
}
