import { execFileSync } from "node:child_process";
import { mkdtempDisposableSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it } from "vitest";

/** Answers in the format of dscacheutil(1), which prints nothing for an unknown name. */
const DSCACHEUTIL = String.raw`#!/bin/sh
case "$*" in
  "-q user -a name a-person") printf 'name: a-person\npassword: ********\nuid: 501\ngid: 20\n\n' ;;
  "-q group -a name a-team") printf 'name: a-team\npassword: *\ngid: 502\nusers: a-person\n\n' ;;
esac
`;

it("finds the accounts that macOS keeps in its directory service", () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), "accounts-"));
  writeFileSync(join(folder.path, "dscacheutil"), DSCACHEUTIL, { mode: 0o755 });
  const input = `Object.defineProperty(process, "platform", { value: "darwin" });
    const { accountId } = await import(${JSON.stringify(import.meta.resolve("./accounts.ts"))});
    console.log(accountId("passwd", "root"), accountId("passwd", "a-person"), accountId("group", "a-team"), accountId("group", "a-person"));`;
  const options = { input, env: { PATH: folder.path }, encoding: "utf8" } as const;
  const flags = ["--conditions=source", "--input-type=module"];
  expect(execFileSync(process.execPath, flags, options)).toBe("0 501 502 undefined\n");
});
