/** Completion in real shells, with names from a real server. */

import { execFileSync, spawnSync } from "node:child_process";
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { CHILD_ENVIRONMENT } from "@strongroom/network/testing";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { DevServer } from "../dev-process.ts";
import { STRONGROOM } from "../guarantees/server-process.ts";

const INSTALL_MS = 300_000;
const HOOK = 'eval "$(strongroom completion SHELL)"';

let home: string;
let server: DevServer;

beforeAll(async () => {
  const install = fileURLToPath(new URL("../../programs/install.sh", import.meta.url));
  for (const name of ["zsh", "fish"]) execFileSync(install, [name, name], { stdio: "ignore" });
  home = mkdtempSync(join(tmpdir(), "strongroom-completion-"));
  const program = join(home, "strongroom");
  writeFileSync(program, `#!/bin/sh\nexec "${process.execPath}" --conditions=source "${STRONGROOM}" "$@"\n`);
  chmodSync(program, 0o755);
  writeFileSync(join(home, "local.txt"), "");
  server = await DevServer.start(home);
  for (const name of ["app", "team a/x y"]) await server.ask("POST", `secret/data/${name}`, { data: { a: "b" } });
  await server.ask("POST", "auth/token/create", { id: "weak", policies: ["default"] });
}, INSTALL_MS);

afterAll(async () => {
  await server.close();
  rmSync(home, { recursive: true, force: true });
});

function shell(program: string, args: readonly string[], environment: Readonly<Record<string, string>> = {}): string {
  const env = {
    ...CHILD_ENVIRONMENT,
    HOME: home,
    PATH: `${home}:${process.env["PATH"]}`,
    VAULT_ADDR: server.address,
    VAULT_TOKEN: "root",
    ...environment,
  };
  return spawnSync(program, args, { cwd: home, env, encoding: "utf8" }).stdout;
}

/** Completions of the line, as the shell inserts them. */
const SHELLS: Readonly<Record<string, (line: string, environment?: Readonly<Record<string, string>>) => string[]>> = {
  bash(line, environment) {
    const script = `${HOOK.replace("SHELL", "bash")}
      COMP_LINE=$1 COMP_POINT=\${#1} COMP_WORDS=($1) COMP_CWORD=\${#COMP_WORDS[@]}
      _strongroom 2>/dev/null; printf '%s\\n' "\${COMPREPLY[@]}"`;
    return shell("bash", ["--norc", "-c", script, "bash", line], environment).split("\n").filter(Boolean);
  },
  fish(line, environment) {
    const script = `strongroom completion fish | source; complete -C $argv[1]`;
    const found = shell("fish", ["--no-config", "-c", script, line], environment).split("\n").filter(Boolean);
    return found.map((text) => text.split("\t")[0] ?? "");
  },
};

describe.each(Object.keys(SHELLS))("completion in %s", (name) => {
  const complete = (line: string, environment?: Readonly<Record<string, string>>) =>
    (SHELLS[name]?.(line, environment) ?? []).map((word) => word.trim().replaceAll("\\ ", " "));

  it("offers commands, options and their values", () => {
    expect(complete("strongroom kv ")).toContain("undelete");
    expect(complete("strongroom oper")).toEqual(["operator"]);
    expect(complete("strongroom kv get -fo")).toEqual(["-format="]);
    expect(complete("strongroom kv get -format=y").map((word) => word.replace("-format=", ""))).toEqual(["yaml"]);
  });

  it("offers mounts, secrets and API paths that the token may list", () => {
    expect(complete("strongroom kv get se")).toEqual(["secret/"]);
    expect(complete("strongroom kv get secret/")).toEqual(["secret/app", "secret/team a/"]);
    expect(complete("strongroom kv get secret/team\\ a/")).toEqual(["secret/team a/x y"]);
    expect(complete("strongroom kv get -mount=secret a")).toEqual(["app"]);
    expect(complete("strongroom read sys/polic")).toEqual(["sys/policies/", "sys/policy", "sys/policy/"]);
    expect(complete("strongroom read secret/data/a")).toEqual(["secret/data/app"]);
    expect(complete("strongroom kv get secret/", { VAULT_TOKEN: "weak" })).toEqual([]);
  });

  it("offers commands and files to what `run` starts", () => {
    expect(complete("strongroom run secret/a")).toEqual(["secret/app"]);
    expect(complete("strongroom run secret/app -- mkdi")).toContain("mkdir");
  });

  it("is silent without a server", () => {
    expect(complete("strongroom kv get se", { VAULT_ADDR: "http://127.0.0.1:1" })).toEqual([]);
  });
});

describe("completion in zsh", () => {
  it("inserts a name from the server at the Tab key", () => {
    const script = `zmodload zsh/zpty; zpty shell "zsh -f -i"
      zpty -w shell "PS1=; autoload -Uz compinit; compinit -u -D; ${HOOK.replace("SHELL", "zsh").replaceAll(/["$]/g, "\\$&")}; echo read''y"
      zpty -r -m shell output "*ready*"; zpty -w -n shell "$1"$'\\t'; zpty -r -m shell output "$2"; print done`;
    const complete = (line: string, result: string) =>
      shell("timeout", ["30", "zsh", "-f", "-c", script, "zsh", line, `*${result}*`]);
    expect(complete("strongroom kv get secret/te", "secret/team\\\\ a/")).toBe("done\n");
  });
});
