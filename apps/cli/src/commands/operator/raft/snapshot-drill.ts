import { requireLinux } from "@strongroom/os";
import type { DrilledWindow } from "@strongroom/server/drill";
import { type Command, defineCommand } from "../../../command.ts";
import { EXIT, LocalError } from "../../../errors.ts";
import type { Context } from "../../../input/context.ts";
import { readInputText } from "../../../input/text-input.ts";
import { FORMAT_FLAG } from "../../../output/format.ts";
import { keyValueTable, print, table } from "../../../output/output.ts";
import { windowText } from "../../../output/restore-window.ts";
import { configOverrides } from "../../common/config-overrides.ts";
import { readShare } from "../../common/read-share.ts";
import {
  MOMENT_FLAGS,
  RESTORE_SOURCE_HELP,
  type RestoreSource,
  replayFacts,
  replayRoom,
  restoreSource,
} from "./restore-source.ts";
import { snapshotFacts, unreadable } from "./snapshot-file.ts";
import { BUCKET_FLAGS } from "./snapshot-source.ts";

export const operatorRaftSnapshotDrill: Command = defineCommand({
  usage: "[options] FOLDER|FILE [SHARE…]",
  description: `Proves that a backup can be restored: opens it with its seal, verifies its signature, decrypts every row and reports what it holds. Of a folder it also reads every earlier backup, and replays all of the log. Namespaces with a seal of their own are listed as unopened. A replay needs room for twice the encrypted state in TMPDIR. It starts no node, keeps nothing, revokes and rotates nothing, and calls nothing but the key service and the store.

It prompts for the key shares that were valid at the drilled moment, or reads them from standard input, one on each line. For a backup with a key service, -config names a server configuration with its seal block. The exit code is 0 only if no row and no file fails, and the log has no gap.

${RESTORE_SOURCE_HELP}

  strongroom operator raft snapshot drill backup.snap
  strongroom operator raft snapshot drill -config=/etc/strongroom s3://backups/`,
  flags: {
    config: { kind: "list", value: "FILE", help: "A server's configuration file or directory, for its key service." },
    ...MOMENT_FLAGS,
    ...BUCKET_FLAGS,
    ...FORMAT_FLAG,
  },
  positional: { min: 1, max: 256 },
  paths: { FOLDER: "other" },
  async run(context, { flags, format, positional }) {
    requireLinux("A drill, which starts a node,");
    const [file = "", ...shares] = positional;
    await using source = await restoreSource(context, file, flags);
    const { name, open, replay, moment } = source;
    const { drillSnapshot } = await import("@strongroom/server/drill");
    const window = await windowOf(context, source);
    const drilled = await drillSnapshot({
      earlier: window?.signed,
      open,
      replay,
      moment,
      configFiles: flags.config,
      overrides: configOverrides(context.environment),
      readShares: (threshold) => {
        if (file !== "-" || (shares.length > 0 && shares[0] !== "-")) return readShares(context, shares, threshold);
        throw new LocalError(
          "The key shares need standard input. Give the snapshot as another pipe, such as <(COMMAND).",
        );
      },
    }).catch((error: unknown) => {
      throw unreadable(name, error);
    });
    const { rows, tokens, namespaces, unopenedNamespaces, mounts } = drilled.report;
    const facts = {
      ...snapshotFacts(drilled),
      ...replayFacts(source),
      ...(window && { backups_read: window.backups }),
      rows_decrypted: rows.decrypted,
      rows_clear: rows.clear,
      rows_unopened: rows.unopened,
      rows_failed: rows.failed,
      secrets: mounts.reduce((sum, { secrets }) => sum + secrets, 0),
      tokens,
    };
    const { faults = [] } = window ?? {};
    const spans = (window?.spans ?? []).map(({ fromMs, toMs }) => ({ from: isoTime(fromMs), to: isoTime(toMs) }));
    const text = (): string => {
      const lines = mounts.map(({ path, type, secrets, leases, rows, bytes }) =>
        [path, type, type === "kv" ? secrets : "", leases, rows, bytes].map(String),
      );
      return [
        keyValueTable({ ...facts, namespaces: namespaces.length }),
        table(["Mount", "Type", "Secrets", "Leases", "Rows", "Bytes"], lines),
        ...spans.map(({ from, to }) => `Window: ${windowText(from, to)}\n`),
        ...unopenedNamespaces.map((path) => `Unopened: the namespace ${path} is behind a seal of its own.\n`),
      ].join("\n");
    };
    const body = {
      ...facts,
      namespaces,
      unopened_namespaces: unopenedNamespaces,
      mounts,
      ...(window && { windows: spans, faults }),
    };
    await print(context, format, { body, table: text });
    if (rows.failed > 0) throw new LocalError(`The drill failed: ${rows.failed} rows do not decrypt.`);
    if (faults.length > 0) throw new LocalError(`The drill failed for earlier moments:\n  ${faults.join("\n  ")}`);
    return EXIT.ok;
  },
});

/** Undefined for a file. */
async function windowOf({ terminal }: Context, { archive, moment }: RestoreSource): Promise<DrilledWindow | undefined> {
  if (archive === undefined || moment === undefined) return undefined;
  const { drillWindow } = await import("@strongroom/server/drill");
  terminal.error("Reading the earlier backups and their log.\n");
  const room = replayRoom();
  using writer = room.writer;
  return await writer.run((signal) => drillWindow(archive, moment, { workDirectory: room.workDirectory, signal }));
}

function isoTime(ms: number): string {
  return new Date(ms).toISOString();
}

async function readShares(context: Context, given: readonly string[], threshold: number): Promise<readonly string[]> {
  const shares: string[] = [];
  if (given.length > 0 && given[0] !== "-") {
    for (const share of given) shares.push(await readShare(context, share, ""));
  } else if (context.terminal.inputIsTerminal === true) {
    while (shares.length < threshold) {
      shares.push(await readShare(context, undefined, `Key share ${shares.length + 1} of ${threshold}`));
    }
  } else {
    shares.push(...((await readInputText(context, "the key shares")).match(/\S+/g) ?? []));
  }
  const distinct = [...new Set(shares)];
  if (distinct.length >= threshold) return distinct.slice(0, threshold);
  throw new LocalError(
    `The snapshot needs ${threshold} different key shares, and got ${distinct.length}. After a rekey, give the shares that were valid at its last moment.`,
  );
}
