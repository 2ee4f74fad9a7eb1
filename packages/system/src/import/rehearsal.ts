/** `sys/move/rehearsal`: each import begins here, by discarding what was issued since the move was opened (ADR 148). */
import {
  enterNamespace,
  findImport,
  findRehearsal,
  GapRows,
  inNamespace,
  namespaceOf,
  REHEARSAL_GAP,
  type Rehearsal,
  writeRehearsal,
} from "@strongroom/core/common";
import { type CoreServices, defineSystemPath, type SystemContext, type SystemPath } from "@strongroom/core/endpoint";
import { nameOfToken } from "@strongroom/core/import";
import { requestCommands } from "@strongroom/core/pipeline";
import { type Commands, clientOfSubject } from "@strongroom/core/token";
import { formatTimestamp, type JsonValue, refused } from "@strongroom/logical";
import { clusterVersionOf, type Transaction, VERSION_OF } from "@strongroom/storage";
import { eachNamespace, openBridges } from "./dependence.ts";
import {
  collect,
  type Discarding,
  type DiscardServices,
  discardRehearsal,
  rehearsedMounts,
} from "./discard-rehearsal.ts";

export type RehearsalServices = DiscardServices & Pick<CoreServices, "dependencies" | "identities" | "namespaceKeys">;

type Context = Omit<SystemContext, "transaction">;

interface Wish {
  readonly isMerge: boolean;
  readonly administrators: readonly string[];
}

/** Longer than a request may take. If the node dies in a cut-over, clients can write again after this time. */
const CLOSING_MS = 120_000;

export function rehearsalPath(services: RehearsalServices): SystemPath {
  return defineSystemPath({
    pattern: "move/rehearsal",
    access: "sudo",
    effect: { class: "revocation", also: "move" },
    run: "effect",
    fields: {
      merge: { type: "bool", description: "This cluster has clients of its own, and so no rehearsal.", default: false },
      administrators: {
        type: "string-slice",
        size: "large",
        description: "The IDs of the entities that stay logged in.",
      },
    },
    operations: {
      read: {
        summary: "Show the clients that were offboarded during the move.",
        async handler(context) {
          const rehearsal = await commandsOf(services, context).read((tx) =>
            findRehearsal(services.identities.rows, tx),
          );
          return rehearsal === undefined ? { kind: "not-found" } : { kind: "data", data: describe(rehearsal) };
        },
      },
      update: {
        summary: "Discard what was issued here since the move was opened.",
        async handler(context, fields) {
          const commands = commandsOf(services, context);
          const rehearsal = await begin(services, commands, context, {
            isMerge: fields.get("merge"),
            administrators: fields.get("administrators") ?? [],
          });
          if (rehearsal === undefined) return { kind: "data", data: { merge: true } };
          const run = { services, commands, context, rehearsal };
          const discarded = await discardRehearsal(run);
          const [changed, irrevocable] = [await changedCredentials(services, run), await irrevocableCredentials(run)];
          return { kind: "data", data: { ...describe(rehearsal), discarded, changed, irrevocable } };
        },
      },
    },
    synopsis: "Discard the rehearsal of a complete move.",
    description:
      "It ends the tokens, leases, secret IDs and certificates that were issued here, except the tokens of administrators and of the caller. " +
      "`changed` has the paths of the passwords and TOTP secrets that the old server has not given, and `irrevocable` what other systems accept until it expires.",
  });
}

/**
 * Discards the rehearsal for the last time, and then runs `end` in a transaction. No client can write in between. Throws
 * `LogicalError` if a client has changed what only an import can undo.
 */
export async function closeRehearsal(
  services: RehearsalServices,
  context: Context,
  { check, end }: Readonly<Record<"check" | "end", (tx: Transaction) => void>>,
): Promise<void> {
  const commands = commandsOf(services, context);
  const closeUntil = (tx: Transaction, closingUntilMs: number): Rehearsal | undefined => {
    const rehearsal = findRehearsal(services.identities.rows, tx);
    if (rehearsal !== undefined) writeRehearsal(services.identities.rows, tx, { ...rehearsal, closingUntilMs });
    return rehearsal;
  };
  const checkAll = (tx: Transaction): void => {
    check(tx);
    const rehearsal = findRehearsal(services.identities.rows, tx);
    const gap = rehearsal && gapsOf(services, tx, rehearsal)?.find("open", REHEARSAL_GAP);
    if (gap !== undefined) throw refused(`the gap \`${REHEARSAL_GAP}\` is open. ${gap.reason}`);
  };
  const rehearsal = await commands.write((tx) => {
    checkAll(tx);
    return closeUntil(tx, Math.ceil(context.nowMs) + CLOSING_MS);
  });
  if (rehearsal !== undefined) await discardRehearsal({ services, commands, context, rehearsal });
  await commands.write((tx) => {
    checkAll(tx);
    end(tx);
    writeRehearsal(services.identities.rows, tx, undefined);
  });
}

/** Ends the rehearsal of a move that the request's transaction abandons. */
export function abandonRehearsal(services: RehearsalServices, context: SystemContext): void {
  const rehearsal = findRehearsal(services.identities.rows, context.transaction);
  if (rehearsal === undefined) return;
  gapsOf(services, context.transaction, rehearsal)?.withdraw(REHEARSAL_GAP);
  writeRehearsal(services.identities.rows, context.transaction, undefined);
  context.afterCommit = async (commands) => void (await discardRehearsal({ services, commands, context, rehearsal }));
}

function commandsOf({ dependencies }: RehearsalServices, { namespace, request, pacer }: Context): Commands {
  return requestCommands(dependencies.store, namespace, { ...request, pacer });
}

function gapsOf(
  { namespaces, namespaceKeys }: RehearsalServices,
  tx: Transaction,
  rehearsal: Rehearsal,
): GapRows | undefined {
  const home = namespaces.tree(tx, "read").at(rehearsal.namespace);
  return home && inNamespace(tx, home, () => new GapRows(namespaceKeys, tx));
}

/** Returns undefined for a cluster that is in use. So is one with a bridge, whose clients have moved here already. */
async function begin(
  services: RehearsalServices,
  commands: Commands,
  context: Context,
  wish: Wish,
): Promise<Rehearsal | undefined> {
  const { namespaceKeys } = services;
  const bridged = await commands.read(async (tx) => {
    const paths = new Set<string>();
    await eachNamespace(services, tx, async () => {
      for (const [path] of await openBridges(services, tx, context.nowMs)) paths.add(namespaceOf(tx).path + path);
    });
    return paths;
  });
  return await commands.write((tx) => {
    const move = findImport(namespaceKeys, tx);
    if (move?.state !== "open") throw refused("no move is open: `strongroom import -complete` opens one");
    if (clusterVersionOf(tx) < VERSION_OF.rehearsals)
      throw refused("discarding a rehearsal needs all members to be upgraded", "older_cluster");
    const before = findRehearsal(services.identities.rows, tx);
    const isInUse = wish.isMerge || [...bridged].some((path) => path.startsWith(move.namespace));
    const rehearsal: Rehearsal = {
      move: move.id,
      namespace: move.namespace,
      sinceMs: move.openedMs,
      administrators: wish.administrators,
      importer: nameOfToken(context.token),
      offboarded: before?.offboarded ?? [],
      closingUntilMs: 0,
    };
    gapsOf(services, tx, rehearsal)?.withdraw(REHEARSAL_GAP);
    const begun = isInUse ? undefined : rehearsal;
    writeRehearsal(services.identities.rows, tx, begun);
    return begun;
  });
}

function describe({ move, offboarded }: Rehearsal): Record<string, JsonValue> {
  return {
    move,
    merge: false,
    offboarded: offboarded.flatMap((subject) => clientOfSubject(subject) ?? []),
  };
}

/** The paths begin in the namespace that is imported into. */
async function changedCredentials({ identities }: RehearsalServices, run: Discarding): Promise<string[]> {
  const { services, commands, rehearsal } = run;
  const paths = [
    await collect(run, async (tx, namespace) =>
      (await identities.mfa.ownEnrolments(tx)).map(
        ({ methodId, entityId }) => `${namespace.path}identity/mfa/totp/${methodId}/${entityId}`,
      ),
    ),
  ];
  for (const { namespace, mount } of await rehearsedMounts(run)) {
    const changed = mount.backend.rehearsal?.changed;
    if (changed === undefined) continue;
    const names = await commands.read((tx) => changed(services.mounts.storage(enterNamespace(tx, namespace), mount)));
    paths.push(names.map((name) => namespace.path + mount.entry.path + name));
  }
  return paths.flat().map((path) => path.slice(rehearsal.namespace.length));
}

async function irrevocableCredentials(run: Discarding): Promise<JsonValue[]> {
  const { services, commands, context, rehearsal } = run;
  const found: JsonValue[] = [];
  for (const { namespace, mount } of await rehearsedMounts(run)) {
    const hooks = mount.backend.irrevocable;
    if (hooks === undefined) continue;
    const all = await commands.read((tx) =>
      Array.fromAsync(hooks.list(services.mounts.storage(enterNamespace(tx, namespace), mount), context.nowMs)),
    );
    if (all.length === 0) continue;
    found.push({
      mount: (namespace.path + mount.entry.path).slice(rehearsal.namespace.length),
      noun: hooks.noun,
      count: all.length,
      expire_time: formatTimestamp(all.reduce((last, { endMs }) => Math.max(last, endMs), 0)),
    });
  }
  return found;
}
