/**
 * The first half of `cut-over URL`: the last import, and the seal of the old server (ADR 149). Wherever it dies, the same
 * command goes on: with a new import while the old server has an active node, and otherwise with the cut-over.
 */
import { type Verdict, verdictOf } from "@strongroom/runtime";
import { type ImportOutcome, type PacedApi, SNAPSHOT_PATH } from "@strongroom/transfer";
import { LocalError } from "../../errors.ts";
import { ActiveNodeApi } from "../../http/active-node-api.ts";
import type { Connection } from "../../http/connection.ts";
import { ServerApi } from "../../http/server-api.ts";
import type { Context } from "../../input/context.ts";
import { transferApi } from "../common/transfer-api.ts";
import { importForCutOver, type LastImportFlags, remoteConnection } from "../transfer-command.ts";
import type { ImportStatus } from "./move-order.ts";
import { OldServer } from "./old-server.ts";
import { hazardsOf, storedReport } from "./report.ts";
import { requireCutOverRight, requireSealRight } from "./rights.ts";

export interface LastImport {
  /** The number of nodes that it has sealed. */
  readonly sealed: number;
  /** Set if the command ends here: after a plan, or because something stands in the way. */
  readonly verdict?: Verdict;
}

interface Given {
  readonly context: Context;
  readonly flags: LastImportFlags;
  readonly url: string;
  readonly connection: Connection;
  readonly api: PacedApi;
}

/** A load balancer may lead each attempt to a standby, and a node with auto-unseal may come back. */
const SEAL_ATTEMPTS_MAX = 20;

/** Throws `LocalError` unless a move of the whole source is open or cut over. */
export async function lastImport(given: Given): Promise<LastImport> {
  const { context, flags, url, connection, api } = given;
  const move = await readMove(api);
  if (move.cut_over_time !== null) return { sealed: 0 };
  if (!move.source.endsWith("/")) {
    throw new LocalError(
      "Only a namespace of the source moves, so this command does not seal it. Import for the last time, seal or stop the old server, and run `strongroom cut-over` without a URL.",
    );
  }
  const typed = await remoteConnection({ context, flags }, url, connection);
  const old = new OldServer(typed, () => readMove(api));
  const answers = await old.answers(move);
  const active = await old.activeNode();
  if (active === undefined) {
    if (move.proof?.sealing === true) return { sealed: 0 };
    throw new LocalError(
      "No active node of the old server answers, so there can be no last import. Unseal it. If you have imported for the last time and sealed it yourself, run `strongroom cut-over` without a URL.",
    );
  }
  await requireSealRight(new ServerApi(active));
  await requireCutOverRight(api);
  const verdict = await importForCutOver({ context, flags, connection, source: answers ? typed : active }, (outcome) =>
    afterImport(given, old, outcome),
  );
  return { sealed: old.sealed, ...(verdict && { verdict }) };
}

/** Returns undefined if the cut-over may go on. */
async function afterImport(
  { context, flags, api }: Given,
  old: OldServer,
  { run, completeImport }: Pick<ImportOutcome, "completeImport" | "run">,
): Promise<Verdict | undefined> {
  const gaps = [...run.gaps.open.keys()].map((path) => `The gap ${path}`);
  if (gaps.length > 0) return verdictOf({ against: gaps, doubts: [] });
  // The cluster knows further gaps, such as a missing enrolment. An import that is only planned might mend these.
  const stored = await storedReport(api, []);
  const ready = verdictOf(hazardsOf(flags.plan ? { ...stored, gaps: [] } : stored));
  if (flags.plan || ready.answer !== "yes") return ready;
  for (let attempt = 0; attempt < SEAL_ATTEMPTS_MAX; attempt++) {
    const node = await old.activeNode();
    if (node === undefined) break;
    const download = () => new ActiveNodeApi(node).download({ method: "GET", path: SNAPSHOT_PATH, inRoot: true });
    const change = await completeImport?.confirm(transferApi(node, 0), download);
    if (change !== undefined) return verdictOf({ against: [change], doubts: [] });
    if (await old.seal(node)) context.terminal.error(`Sealed the active node at ${node.address.origin}.\n`);
  }
  return undefined;
}

async function readMove(api: PacedApi): Promise<ImportStatus> {
  const { json, status } = await api.call({ method: "GET", path: "sys/move", inRoot: true }, [404]);
  if (status === 404) throw new LocalError("No move is open. Rehearse first, with `strongroom import -complete URL`.");
  return json?.data as unknown as ImportStatus;
}
