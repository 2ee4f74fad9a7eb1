/** Steps that share, protect and approve, that let people leave, and that ask an auditor's questions. */

import fc from "fast-check";
import { Violation } from "../../model/violation.ts";
import { requireFound } from "../invariants.ts";
import { folderOf, type Person } from "../ledger.ts";
import type { Outcome, Team } from "../team.ts";
import { defineStep, EDITOR, FOLDER, INDEX, pick, type StepKind } from "./step.ts";

/** The ways to write `secret/shop/prod/`. */
const SPELLINGS: readonly ((folder: string) => string)[] = [
  (folder) => folder,
  (folder) => folder.slice(0, -1),
  (folder) => `${folder}*`,
  (folder) => folder.replace("/shop/", "/+/"),
  (folder) => `${folder.replace("/shop/", "/+/")}*`,
];
const SPELLING = fc.nat(SPELLINGS.length - 1);

export const PEOPLE_STEPS: readonly StepKind[] = [
  defineStep("share", 1, { who: EDITOR, folder: FOLDER }, (team, { who, folder }) =>
    team.attempt({
      who: "admin",
      names: [],
      text: `kv share ${folder} ${who} editor`,
      operation: "update",
      path: `sys/shares/${folder}editor:person:${who}`,
      body: {},
      apply: () => team.ledger.shares.add(`${who} ${folder}`),
    }),
  ),
  defineStep("unshare", 2, { share: INDEX }, unshare),
  defineStep("protect or unprotect", 2, { folder: FOLDER }, (team, { folder }) => {
    const { protectedFolders, directFolders } = team.ledger;
    const ends = protectedFolders.has(folder);
    return team.attempt({
      who: "admin",
      names: [],
      text: ends ? `kv unprotect ${folder}` : `kv protect ${folder} cat`,
      operation: ends ? "delete" : "update",
      path: `sys/shares/${folder}approver:person:cat`,
      apply() {
        if (ends) for (const folders of [protectedFolders, directFolders]) folders.delete(folder);
        else protectedFolders.add(folder);
      },
    });
  }),
  defineStep("name a direct writer", 2, { folder: INDEX }, async (team, args) => {
    const { protectedFolders, directFolders } = team.ledger;
    const folder = pick([...protectedFolders.difference(directFolders)], args.folder);
    if (folder === undefined) return "skipped";
    return await team.attempt({
      who: "admin",
      names: [],
      text: `kv protect -direct=bob ${folder}`,
      operation: "update",
      path: `sys/protections/${folder.slice(0, -1)}`,
      body: { direct: ["person:bob"] },
      apply: () => directFolders.add(folder),
    });
  }),
  defineStep("approve", 8, { request: INDEX }, (team, { request }) => approve(team, request)),
  defineStep("leave", 4, { who: EDITOR }, (team, { who }) => leave(team, who)),
  defineStep("search a folder", 1, { secret: INDEX, spelling: SPELLING }, async (team, args) => {
    const secret = team.pick(args.secret, ({ readers }) => readers.has("ann") || readers.has("bob"));
    const path = secret && SPELLINGS[args.spelling]?.(folderOf(secret.name));
    if (secret === undefined || path === undefined) return "skipped";
    team.tell(`admin: audit search -operation=read -path=${path}`);
    await requireFound(team, { path, operations: "read" }, secret.readers);
    return "done";
  }),
  defineStep("ask who can read", 1, { secret: INDEX, spelling: SPELLING }, async (team, args) => {
    const { server, ledger } = team;
    const secret = team.pick(args.secret, ({ name }) => ledger.mayEdit("ann", name));
    const path = secret && SPELLINGS[args.spelling]?.(folderOf(secret.name));
    if (path === undefined) return "skipped";
    team.tell(`admin: policy who-can read ${path}`);
    const { text } = await server.send("admin", "update", "sys/policies/who-can", { body: { path } });
    if (!text.includes(server.idOf("ann"))) throw new Violation(`who-can omits ann, who is an editor in ${path}`);
    return "done";
  }),
];

/** Cat approves a request, which applies it. Every other author then runs it as a client of 0.7.0 would, which must change nothing. */
export async function approve(team: Team, index: number): Promise<Outcome> {
  const { server, ledger, requests } = team;
  const request = pick(requests, index);
  if (request === undefined) return "skipped";
  requests.splice(requests.indexOf(request), 1);
  const { who, id, number, names, hasMoved } = request;
  const body = { accessor: id };
  team.tell(`cat: approvals approve ${number}`);
  const approval = await server.send("cat", "update", "sys/control-group/authorize", { body });
  const state = approval.data["state"];
  if (state === "approved") throw new Violation(`request ${number} is approved, and waits for its author`);
  if (state !== "done") {
    const reason = approval.result ? JSON.stringify(approval.data["ended"]) : approval.text;
    if (reason.includes("permission denied") && hasMoved && names.every((name) => ledger.mayEdit(who, name)))
      throw new Violation(`request ${number} was approved after a move, and cannot run: ${reason}`);
    return team.conclude("refused", reason);
  }
  if (ledger.leavers.has(who)) throw new Violation(`request ${number} was applied after ${who} had left`);
  if (number % 2 === 0) {
    team.tell(`${who}: approvals run ${number}`);
    const { result, text } = await server.send(who, "update", "sys/approvals/run", { body });
    if (result === undefined) throw new Violation(`request ${number} was applied, and has no response: ${text}`);
  }
  team.enterApproved(request);
  return "done";
}

export async function leave(team: Team, who: Person): Promise<Outcome> {
  const { server, ledger } = team;
  if (ledger.leavers.has(who)) return "skipped";
  team.tell(`admin: offboard ${who}`);
  const { data, text } = await server.whileSweeping(server.send("admin", "update", `sys/offboard/${who}`));
  if (data["clean"] !== true) throw new Violation(`the offboarding has not ended: ${text}`);
  ledger.leavers.add(who);
  return "done";
}

async function unshare(team: Team, { share: index }: { readonly share: number }): Promise<Outcome> {
  const { server, ledger } = team;
  const share = pick([...ledger.shares], index);
  if (share === undefined) return "skipped";
  const [who, folder] = share.split(" ") as [Person, string];
  team.tell(`admin: kv unshare -mark-due ${folder} ${who}`);
  const { out, err } = await server.command("admin", ["kv", "unshare", "-mark-due", folder, who]);
  if (!out.includes("Took back the share")) throw new Violation(`the share has not ended: ${err}${out}`);
  ledger.shares.delete(share);
  ledger.markKnown(who, folder);
  return "done";
}
