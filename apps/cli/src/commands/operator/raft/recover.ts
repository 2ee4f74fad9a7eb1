import { mkdirSync, mkdtempSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { SWAP_WORK } from "@strongroom/cluster";
import { keepNewFilesPrivate, requireLinux } from "@strongroom/os";
import { type Command, defineCommand } from "../../../command.ts";
import { LocalError } from "../../../errors.ts";
import { FORMAT_FLAG } from "../../../output/format.ts";
import { display, print } from "../../../output/output.ts";
import { HOLD_FLAG } from "./hold-flag.ts";
import { RECONCILE_NEXT, RELEASE_NEXT } from "./hold-tasks-text.ts";
import { fileSource } from "./snapshot-file.ts";
import { surveyReport, surveySurvivors, surveyText } from "./survivors.ts";

export const operatorRaftRecover: Command = defineCommand({
  usage: "[options] SURVIVOR...",
  description: `Recovers a cluster that has lost the majority of its voters for good. Shows how far each survivor has come and what may be lost. With -data-dir or -in-place it also creates the first node of a new cluster from the most advanced one. It contacts no server, and keeps the survivors' data.

A SURVIVOR is the data directory of a stopped node, voter or not. For a node on another machine, run "operator raft snapshot save -data-dir" there and name the file, a pipe, or - for standard input. No key is available to verify any of them, so name only what you trust.

Then start the server with the new directory, unseal it, and let other nodes join with empty directories. The new cluster refuses all nodes of the old one. Once its hold is released, those that reach it stop.

  strongroom operator raft recover /srv/node-3 node-4.snap
  strongroom operator raft recover -data-dir=/srv/new /srv/node-3 node-4.snap
  strongroom operator raft recover -in-place /srv/node-3 node-4.snap`,
  flags: {
    "data-dir": {
      kind: "string",
      value: "DIR",
      help: "The data directory of the new cluster's first node; it must be missing or empty. Without it, nothing is created.",
    },
    "in-place": {
      kind: "switch",
      help: "Create the node in the directory of the first SURVIVOR, whose files move into a folder before-recovery-TIME there.",
    },
    ...HOLD_FLAG,
    "skip-unusable": { kind: "switch", help: "Create the cluster even if a SURVIVOR cannot be read." },
    ...FORMAT_FLAG,
  },
  positional: { min: 1, max: 64 },
  async run(context, { flags, format, positional }) {
    const { "in-place": isInPlace } = flags;
    if (isInPlace && flags["data-dir"] !== undefined) throw new LocalError("Give either -data-dir or -in-place.");
    const dataDirectory = isInPlace ? positional[0] : flags["data-dir"];
    requireLinux("The recovery of a node");
    keepNewFilesPrivate();
    const { finishInPlace, restoreDataDirectory, restoreInPlace } = await import("@strongroom/server/offline");
    if (isInPlace && !statSync(dataDirectory ?? "", { throwIfNoEntry: false })?.isDirectory())
      throw new LocalError("With -in-place, the first SURVIVOR must be a data directory.");
    const resumed = isInPlace ? finishInPlace(dataDirectory ?? "") : undefined;
    if (resumed !== undefined) {
      const text = `Completed the interrupted recovery in ${dataDirectory}. The old node is kept in ${resumed}. Start the server, and unseal it. ${RECONCILE_NEXT}\n${RELEASE_NEXT}\n`;
      return print(context, format, { body: { old_directory: resumed }, table: () => text });
    }
    const work = isInPlace ? emptied(join(dataDirectory ?? "", SWAP_WORK)) : workDirectory(dataDirectory);
    try {
      const survey = await surveySurvivors(context.terminal, positional, work);
      const [best] = survey.survivors;
      const problems = survey.unusable
        .map(({ source, problem }) => `${display(source)} is unusable: ${problem}\n`)
        .join("");
      if (best === undefined) throw new LocalError(`${problems}No survivor is usable. Restore a backup.`);
      if (dataDirectory !== undefined && problems !== "" && !flags["skip-unusable"])
        throw new LocalError(`${problems}It may be the most advanced one. Remove the cause, or add -skip-unusable.`);
      const restore = isInPlace ? restoreInPlace : restoreDataDirectory;
      const restored =
        dataDirectory === undefined
          ? undefined
          : await restore({ dataDirectory, open: fileSource(best.file).open, acceptUnsigned: true, isRecovery: true });
      const body = {
        ...surveyReport(best, survey),
        ...(restored && { cluster_id: restored.clusterId, held: true }),
        ...(restored?.oldDirectory && { old_directory: restored.oldDirectory }),
      };
      const start =
        restored?.oldDirectory === undefined
          ? "Start the server with this directory and unseal it; a generated certificate needs -ca-fingerprint until then."
          : `The old node is kept in ${restored.oldDirectory}. Start the server, and unseal it.`;
      const next =
        restored === undefined
          ? "Nothing was created. Add -in-place or -data-dir=DIR to make a new cluster of it."
          : `Created the first node of the cluster ${restored.clusterId} in ${dataDirectory}. ${start} Keep clients away from the old nodes. ${RECONCILE_NEXT}\n${RELEASE_NEXT}`;
      const text = () => `${surveyText(body, problems)}${next}\n`;
      return await print(context, format, { body, table: text });
    } finally {
      rmSync(work, { recursive: true, force: true });
    }
  },
});

/** An interrupted run may have left the folder. */
function emptied(folder: string): string {
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder);
  return folder;
}

/** The copies are as large as the state, so they go to the disk that is meant for it, if that can be written. */
function workDirectory(dataDirectory: string | undefined): string {
  try {
    const parent = dataDirectory === undefined ? tmpdir() : dirname(resolve(dataDirectory));
    mkdirSync(parent, { recursive: true });
    return mkdtempSync(join(parent, "strongroom-recover-"));
  } catch {
    return mkdtempSync(join(tmpdir(), "strongroom-recover-"));
  }
}
