import { createReadStream } from "node:fs";
import { join } from "node:path";
import { inspectSnapshot } from "@strongroom/cluster";
import { asError, toHex } from "@strongroom/runtime";
import { type Command, defineCommand } from "../../command.ts";
import { EXIT, LocalError } from "../../errors.ts";
import { confirm } from "../../input/question.ts";
import type { Terminal } from "../../input/terminal.ts";
import { carryOut } from "../../pods/plan.ts";
import { Recovery } from "../../pods/recovery.ts";
import { HOLD_FLAG } from "../operator/raft/hold-flag.ts";
import { saveSnapshot, snapshotTarget } from "../operator/raft/snapshot-file.ts";
import { surveyReport, surveySurvivors, surveyText } from "../operator/raft/survivors.ts";
import { LOGIN_FLAGS, PLAN_FLAGS, POD_FLAGS, unsealerOf, withPods } from "./release-flags.ts";

export const kubernetesRecover: Command = defineCommand({
  description: `Recovers a release of the Helm chart that has lost the majority of its voters for good. It stops all servers, saves the state of each survivor on this machine, and shows what may be lost. It then makes a new cluster of the best one, on hold, asks for the key shares, and lets the other pods join. Each volume keeps its old data directory.

  strongroom kubernetes recover -n secrets -username=admin
  strongroom kubernetes recover -n secrets -username=admin -lost=strongroom-1
  strongroom kubernetes recover -n secrets -username=admin -snapshot=backup.snap

With -snapshot it restores that backup instead, and all later writes are lost. The shares and the administrator are then those of the backup. It prints its plan first, and a second run resumes. Without a terminal it needs -yes.`,
  flags: {
    ...POD_FLAGS,
    ...LOGIN_FLAGS,
    ...PLAN_FLAGS,
    lost: {
      kind: "list",
      value: "POD",
      help: "Give up a pod whose volume cannot be read. Its data claim is deleted at the end. May be given more than once.",
    },
    snapshot: { kind: "string", value: "FILE", help: "Restore this backup, in place of the survivors' state." },
    "accept-unsigned": { kind: "switch", help: "Accept a snapshot without a signature, such as a survivor's." },
    ...HOLD_FLAG,
    folder: {
      kind: "string",
      value: "DIR",
      help: "The folder of this machine for the survivors' state and audit records.",
      default: "strongroom-recovery",
    },
    abort: { kind: "switch", help: "End an interrupted recovery that has changed no volume, and start the old pods." },
  },
  async run(context, { flags }) {
    const { terminal } = context;
    const { snapshot: file, lost } = flags;
    if (!flags.yes && !flags.plan && !flags.abort && terminal.ask === undefined)
      throw new LocalError("A recovery stops all servers, and may lose writes. Without a terminal, add -yes.");
    const snapshot = file === undefined ? undefined : { file, id: await backupId(file, flags["accept-unsigned"]) };
    const folder = flags.folder || "strongroom-recovery";
    return withPods(context, flags, async (cluster) => {
      if (flags.abort) return carryOut(terminal, await Recovery.planAbort(cluster), flags).then(() => EXIT.ok);
      cluster.requireCredentials();
      const plan = await Recovery.plan(cluster, {
        snapshot,
        lost,
        folder,
        unsealer: unsealerOf(context, cluster),
        save: (stream, target) => saveSnapshot(stream, snapshotTarget(target), async () => {}),
        choose: (files) => choose(terminal, files, { folder, asks: !flags.yes }),
      });
      if (!(await carryOut(terminal, plan, flags))) return EXIT.ok;
      const reconcile = `strongroom operator raft hold reconcile ${join(folder, "audit", "*")}`;
      terminal.out(
        `\nThe new cluster serves. It is on hold. Next: ${reconcile}\nThen: strongroom operator raft hold release\n`,
      );
      return EXIT.ok;
    });
  },
});

/** Reads the whole file, because one that is of no use must not stop the servers. */
async function backupId(file: string, acceptsUnsigned: boolean): Promise<string> {
  const { header, trailer } = await inspectSnapshot(createReadStream(file)).catch((cause: unknown) => {
    throw new LocalError(`Cannot use ${file}: ${asError(cause).message}`, { cause });
  });
  if (trailer.mac.length === 0 && !acceptsUnsigned)
    throw new LocalError(`${file} has no signature. Add -accept-unsigned if you trust where it comes from.`);
  return `${toHex(header.clusterId)}-${header.metadata.index}`;
}

async function choose(
  terminal: Terminal,
  files: readonly string[],
  { folder, asks }: { readonly folder: string; readonly asks: boolean },
): Promise<string> {
  const survey = await surveySurvivors(terminal, files, folder);
  const [[best], [unusable]] = [survey.survivors, survey.unusable];
  if (best === undefined || unusable !== undefined)
    throw new LocalError(`${unusable?.source} is unusable: ${unusable?.problem}`);
  const report = surveyReport(best, survey);
  terminal.out(`\n${surveyText(report)}\n`);
  if (report.may_lose_writes && asks) await confirm(terminal, { refusal: "No volume was changed." });
  return best.source;
}
