import type { Verdict } from "@strongroom/runtime";
import type { Holder } from "@strongroom/workflows/responses";
import { SecretNames } from "../../http/secret-names.ts";
import { ServerApi } from "../../http/server-api.ts";
import { FORMAT_FLAG } from "../../output/format.ts";
import { print, table } from "../../output/output.ts";
import { withoutControls } from "../../output/stream-output.ts";
import { exitCodeOf } from "../../output/verdict.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";
import { CLIENT_FLAG, HOLDER_HEADER, holderCells, inOrder } from "./holders.ts";

const CONDITIONS: Readonly<Record<string, string>> = {
  parameters: "only with some parameters",
  wrapping: "only wrapped",
  approval: "with approval",
  identity: "only for some identities",
  claims: "if the login computes such a policy",
  sudo: "only where no sudo is needed",
  policies: "as far as its policies allow",
};

const LAST_LINE = {
  yes: "",
  no: "The list is not complete: see the warnings.\n",
  unknown: "Unknown whether the list is complete: see the warnings.\n",
} as const;

export const policyWhoCan: Command = defineApiCommand({
  usage: "[options] OPERATION PATH",
  description: `Lists the entities, groups, tokens, login roles, links and webhooks that may perform OPERATION at PATH, each with the rule that grants it. OPERATION is read, list, scan, create, update, patch, delete or recover. PATH is the name of a secret, or a path of the API. For a folder, or a pattern in which + is one segment and * the rest, it lists everything that reaches a path of it, and which part. The token needs update and sudo on sys/policies/who-can.

Exit codes: 0 if the list is complete, 3 if it is not or may not be, 1 and 2 for errors.

  strongroom policy who-can read secret/app/db
  strongroom policy who-can -client=userpass-mia read secret/shop/
  strongroom policy who-can update sys/policies/acl/admin`,
  flags: { ...FORMAT_FLAG, ...CLIENT_FLAG },
  paths: { PATH: "pattern" },
  async run(context, { flags, format, positional, readConnection }) {
    const [operation = "", path = ""] = positional;
    const connection = { ...readConnection(), wrapTtl: undefined };
    const api = new ServerApi(connection);
    const body = await api.post("sys/policies/who-can", { operation, path, client: flags.client });
    const holders = (body.data?.["holders"] ?? []) as readonly Holder[];
    const verdict = body.data?.["verdict"] as Verdict;
    const named = format === "table" ? await withNames(holders, new SecretNames(connection)) : [];
    await print(context, format, {
      body,
      table: () => text(named, verdict, `${operation} on ${String(body.data?.["path"])}`),
    });
    return exitCodeOf(verdict);
  },
});

/** The path of a rule stays as its policy has it. */
function withNames(holders: readonly Holder[], names: SecretNames): Promise<Holder[]> {
  const all = (paths: readonly string[]) => Promise.all(paths.map((path) => names.of(path)));
  return Promise.all(
    holders.map(async ({ reaches, except = [], via, ...holder }) => ({
      ...holder,
      ...(reaches && { reaches: await all(reaches), except: await all(except) }),
      ...(via && { via: await all(via) }),
    })),
  );
}

/** The reasons of a verdict are among the warnings. */
function text(holders: readonly Holder[], { answer }: Verdict, asked: string): string {
  if (answer === "yes" && holders.length === 0)
    return `No entity, group, token, login role, link or webhook has ${withoutControls(asked)}.\n`;
  return (
    (holders.length === 0 ? `No holder of ${withoutControls(asked)} was found.\n` : holderTable(holders)) +
    LAST_LINE[answer]
  );
}

function holderTable(holders: readonly Holder[]): string {
  const rows = inOrder(holders).map((holder) => {
    const rules = holder.rules.map(({ policy, path, line, from, expiration }) => {
      const rule = line === 0 ? policy : `${policy}:${line} "${path}"`;
      return `${rule}${from === "" ? "" : ` from ${from}`}${expiration === undefined ? "" : ` until ${expiration}`}`;
    });
    const conditions = holder.conditions.map((condition) => CONDITIONS[condition] ?? condition);
    const { reaches, except = [] } = holder;
    const parts =
      reaches === undefined ? [] : [reaches.join(", ") + (except.length > 0 ? ` except ${except.join(", ")}` : "")];
    return [...holderCells(holder), ...[...parts, [...new Set(rules), ...conditions].join("; ")].map(withoutControls)];
  });
  return table([...HOLDER_HEADER, ...(holders[0]?.reaches ? ["Reaches"] : []), "Granted by"], rows);
}
