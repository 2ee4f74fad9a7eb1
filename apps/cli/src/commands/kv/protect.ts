/** The commands `kv protect` and `kv unprotect`. */
import {
  type Api,
  accessTo,
  approvalLines,
  endApproval,
  type Folder,
  type Outcome,
  requireApproval,
} from "@strongroom/workflows/shares";
import { EXIT, LocalError } from "../../errors.ts";
import type { Connection } from "../../http/connection.ts";
import { kvPath, MOUNT_FLAG } from "../../http/kv-path.ts";
import { ServerApi } from "../../http/server-api.ts";
import { workflowApi } from "../../http/workflow-api.ts";
import type { Context } from "../../input/context.ts";
import { FORMAT_FLAG, type Format } from "../../output/format.ts";
import { print } from "../../output/output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";
import {
  exitCodeOfCheck,
  explained,
  folderAt,
  linesOf,
  outcomeText,
  PLAN_FLAG,
  warn,
} from "../common/shared-folder.ts";

const FLAGS = { ...FORMAT_FLAG, ...MOUNT_FLAG, ...PLAN_FLAG } as const;

export const kvProtect: Command = defineApiCommand({
  usage: "[options] FOLDER [APPROVER…]",
  description: `Requires approval for each change in a folder and its subfolders, whatever policy allows it. The command names those who write directly, and the unprotected folders that the folder's consumers also read.

Each APPROVER is a person or a group, and together they replace the present approvers. The first approver is by default the caller. An approver who cannot read the folder sees which keys change, but no values.

A further approver or direct writer, and fewer approvals, need an approval themselves: ask with -approval-reason.

  strongroom kv protect secret/shop/prod ann bob
  strongroom kv protect -approvals=2 secret/shop/prod security
  strongroom kv protect -direct=application:deploy secret/shop/prod`,
  flags: {
    ...FLAGS,
    approvals: { kind: "string", value: "NUMBER", help: "The number of approvals that a change needs. At first 1." },
    direct: {
      kind: "list",
      value: "NAME",
      help: "A person, a group, application:NAME or policy:NAME that writes without approval. May be given more than once. They replace the present ones, and -direct= leaves none.",
    },
  },
  positional: { min: 1, max: 65 },
  async run(context, { flags, format, positional: [path = "", ...approvers], readConnection }) {
    if (flags.approvals !== undefined && !/^[1-9]\d?$/.test(flags.approvals))
      throw new LocalError("-approvals takes a number, such as 2.");
    const { api, folder } = await openProtected(readConnection(), path, flags.mount);
    const wish = {
      folder,
      approvers,
      approvals: flags.approvals === undefined ? undefined : Number(flags.approvals),
      direct: flags.direct.length === 0 ? undefined : flags.direct.filter(Boolean),
      plans: flags.plan,
    };
    const outcome = await explained(requireApproval(api, wish));
    const success = `Success! ${folder.path} requires approval for changes.`;
    return await report(context, { api, folder, format, plans: flags.plan }, outcome, success);
  },
});

export const kvUnprotect: Command = defineApiCommand({
  usage: "[options] FOLDER",
  description: `Ends the protection of a folder. That needs its approval: ask with -approval-reason. The approvals that other folders require stay.

  strongroom kv unprotect -approval-reason="Retired" secret/shop/prod`,
  flags: FLAGS,
  positional: { min: 1, max: 1 },
  async run(context, { flags, format, positional: [path = ""], readConnection }) {
    const { api, folder } = await openProtected(readConnection(), path, flags.mount);
    const outcome = await explained(endApproval(api, { folder, plans: flags.plan }));
    const success = `Success! ${folder.path} itself does not require approval for changes.`;
    return await report(context, { api, folder, format, plans: flags.plan }, outcome, success);
  },
});

/** Only the one request that changes the protection can be held for approval. */
async function openProtected(
  connection: Connection,
  path: string,
  mountFlag: string | undefined,
): Promise<{ readonly api: Api; readonly folder: Folder }> {
  if ((connection.preview ?? connection.wrapTtl) !== undefined)
    throw new LocalError(
      "This command sends several requests, so they cannot be wrapped or printed. -plan shows its steps.",
    );
  const server = new ServerApi({ ...connection, approval: undefined, isBulk: true });
  const { api, folder, below } = await folderAt(server, await kvPath(server, path, mountFlag));
  const holding = workflowApi(new ServerApi(connection), below, { holdsWrites: true });
  return {
    api: { ...api, send: (call) => (call.path.startsWith("sys/protections/") ? holding : api).send(call) },
    folder,
  };
}

async function report(
  context: Context,
  { api, folder, format, plans }: { api: Api; folder: Folder; format: Format; plans: boolean },
  outcome: Outcome,
  success: string,
): Promise<number> {
  const access = plans ? undefined : await explained(accessTo(api, folder, "checked"));
  const { verdict } = access ?? {};
  const doubts = access?.isReviewed && verdict?.answer !== "yes" ? (verdict?.reasons ?? []) : [];
  warn(context, [...new Set([...outcome.notes, ...(access?.notes ?? []), ...doubts])]);
  const text = (): string => outcomeText(outcome, plans, success) + linesOf(access ? approvalLines(access) : []);
  const { approvers, protections, ungated } = access ?? {};
  await print(context, format, {
    body: { data: { ...outcome, approvers, protections, ungated, verdict } },
    table: text,
  });
  return access === undefined ? EXIT.ok : exitCodeOfCheck(access);
}
