/**
 * Shares and a protection, which the release's own commands make. Releases store them in different forms, so the checks
 * ask only who can read and write.
 */
import { deepStrictEqual, partialDeepStrictEqual, rejects } from "node:assert";
import { eventually } from "@strongroom/runtime/testing";
import type { Api } from "./api.ts";
import type { StoredData } from "./stored-data.ts";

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
/** What each client can do at each of the paths. */
const ACCESS = {
  vera: ["read", "read", "", "read write"],
  ed: ["read write", "read ask", "", ""],
  gus: ["read", "read", "", ""],
  tim: ["", "read ask", "", ""],
  otto: ["", "", "", ""],
  web: ["read", "read", "", ""],
};

export async function storeSharingData({ send, call, hold, person, command }: Api): Promise<StoredData> {
  for (const path of [...PATHS, HELD]) await call(0, path, { data: { password: "first" } });
  const [gus, ed, pia] = [await person("gus"), await person("ed"), await person("pia")];
  const tokens = new Map([
    ["gus", gus.client_token],
    ["ed", ed.client_token],
  ]);
  for (const name of ["vera", "tim", "otto"]) tokens.set(name, (await person(name)).client_token);
  await call(0, "identity/group", { name: "support", member_entity_ids: [gus.entity_id] });
  const run = (line: string) => command(line.split(" "));
  for (const line of COMMANDS) await run(line);
  tokens.set("web", (await run("kv share -app=token -field=token secret/shop web viewer")).trim());
  const held = await hold(HELD, ed.client_token, { data: { password: "approved" } });

  const accessTo = async (node: number, path: string, token: string): Promise<string> => {
    const read = await send(node, path, undefined, token);
    const write = await send(node, path, { data: { password: "next" } }, token);
    const may = { read: read.status === 200, write: write.status < 300, ask: write.subcode === "approval_required" };
    return Object.entries(may)
      .flatMap(([name, isAllowed]) => (isAllowed ? name : []))
      .join(" ");
  };
  const accessAt = async (node: number): Promise<object> => {
    const found: Record<string, string[]> = {};
    for (const [name, token] of tokens)
      found[name] = await Promise.all(PATHS.map((path) => accessTo(node, path, token)));
    return found;
  };
  deepStrictEqual(await accessAt(0), ACCESS);

  return {
    async verify(node) {
      deepStrictEqual(await accessAt(node), ACCESS);
    },
    async consume(node, isRestored) {
      await call(node, "sys/control-group/authorize", { accessor: held.accessor }, pia.client_token);
      const unwrapped = call(node, "sys/wrapping/unwrap", {}, held.token);
      await (isRestored ? rejects(unwrapped, /was restored/) : unwrapped);
      partialDeepStrictEqual((await call(node, HELD)).data, { data: { password: isRestored ? "first" : "approved" } });
      // The checkout's commands find a share only once the leader has converted it.
      for (const line of [
        "kv unshare secret/shop vera",
        "kv unshare secret/shop web",
        "kv unprotect secret/shop/prod",
      ]) {
        await eventually(() => run(line), { timeoutMs: 60_000 });
      }
      deepStrictEqual(await accessAt(node), {
        ...ACCESS,
        vera: ["", "", "", "read write"],
        ed: ["read write", "read write", "", ""],
        tim: ["", "read write", "", ""],
        web: ACCESS.otto,
      });
    },
  };
}
