/**
 * Shares and a protection, which the release's own commands make. Releases store them in different forms, so the answers
 * say only who can read and write.
 */
import type { RequestAnswer } from "../../quick/releases/answers.ts";
import type { Writer } from "./writer.ts";

/** What each client can do at each of the paths. */
type Access = Readonly<Record<string, readonly string[]>>;

const PROTECTED = "secret/data/shop/prod/db";
/** A held write runs only if its secret has not changed meanwhile. */
const HELD = "secret/data/shop/prod/held";
const PATHS = ["secret/data/shop/db", PROTECTED, "secret/data/shopping/list", "team/plain/notes/first"];
const COMMANDS = [
  "kv share secret/shop vera viewer",
  "kv share secret/shop ed editor",
  "kv share secret/shop support viewer",
  "kv share -for=8h secret/shop/prod tim editor",
  "kv share team/plain/notes vera editor",
  "kv protect secret/shop/prod pia",
];
const ACCESS: Access = {
  vera: ["read", "read", "", "read write"],
  ed: ["read write", "read ask", "", ""],
  gus: ["read", "read", "", ""],
  tim: ["", "read ask", "", ""],
  otto: ["", "", "", ""],
  web: ["read", "read", "", ""],
};
const ACCESS_AFTERWARDS: Access = {
  ...ACCESS,
  vera: ["", "", "", "read write"],
  ed: ["read write", "read write", "", ""],
  tim: ["", "read write", "", ""],
  web: ["", "", "", ""],
};
const DENIED = { status: 403 };

export async function storeSharingData(writer: Writer): Promise<void> {
  for (const path of [...PATHS, HELD]) await writer.call(path, { data: { password: "first" } });
  const [gus, ed, pia] = [await writer.person("gus"), await writer.person("ed"), await writer.person("pia")];
  const tokens = new Map([
    ["gus", gus.client_token],
    ["ed", ed.client_token],
  ]);
  for (const name of ["vera", "tim", "otto"]) tokens.set(name, (await writer.person(name)).client_token);
  await writer.call("identity/group", { name: "support", member_entity_ids: [gus.entity_id] });
  for (const line of COMMANDS) await writer.command(line);
  tokens.set("web", (await writer.command("kv share -app=token -field=token secret/shop web viewer")).trim());
  const held = (await writer.send(HELD, { data: { password: "approved" } }, ed.client_token)).wrap_info;

  const run = { path: "sys/approvals/run", body: { accessor: held.accessor }, token: ed.client_token };
  const heldHas = (password: string) => ({ path: HELD, returns: { data: { data: { password } } } });
  writer.expect("lasting", ...answersFor(ACCESS, tokens));
  writer.expect(
    "once",
    { path: "sys/control-group/authorize", body: { accessor: held.accessor }, token: pia.client_token },
    { ...run, only: "directory" },
    { ...heldHas("approved"), only: "directory" },
    { ...run, only: "backup", status: 400, mentions: "was restored" },
    { ...heldHas("first"), only: "backup" },
    // The commands find a share only once the leader has converted it.
    { command: "kv unshare secret/shop vera", waits: true },
    { command: "kv unshare secret/shop web", waits: true },
    { command: "kv unprotect -emergency=upgraded secret/shop/prod", waits: true },
    ...answersFor(ACCESS_AFTERWARDS, tokens),
  );
  writer.expect(
    "nextDay",
    { path: PROTECTED, token: tokens.get("tim"), ...DENIED },
    { path: PROTECTED, token: tokens.get("gus") },
  );
}

/** Shares a folder of the mount `team/plain`. */
export async function storeOneShare(writer: Writer): Promise<void> {
  await writer.call("team/plain/notes/first", { text: "shared" });
  const read = { path: "team/plain/notes/first", token: (await writer.person("vera")).client_token };
  await writer.command("kv share team/plain/notes vera viewer");
  writer.expect("lasting", read, { ...read, body: { text: "changed" }, ...DENIED });
  writer.expect("once", { command: "kv unshare team/plain/notes vera", waits: true }, { ...read, ...DENIED });
}

function answersFor(access: Access, tokens: ReadonlyMap<string, string>): RequestAnswer[] {
  return [...tokens].flatMap(([name, token]) =>
    PATHS.flatMap((path, i) => {
      const may = access[name]?.[i]?.split(" ") ?? [];
      const refusal = may.includes("ask") ? { ...DENIED, subcode: "approval_required" } : DENIED;
      return [
        { path, token, ...(!may.includes("read") && DENIED) },
        { path, token, body: { data: { password: "next" } }, ...(!may.includes("write") && refusal) },
      ];
    }),
  );
}
