/** Installs the libraries in empty folders with the commands of their pages, and runs the first programs there. */
import { mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import { present } from "@strongroom/runtime";
import { run } from "../../../long/install/command.ts";
import { blocksOf } from "../../docs/guide.ts";
import { go, ROOT } from "./toolchains.ts";

const FILES = { go: "main.go", python: "main.py" };
const FROM_GIT = { heading: "Install from git" };

interface Page {
  readonly language: keyof typeof FILES;
  readonly page: string;
  /** Installs the last commit of this repository, in place of a package that is built from its files. */
  readonly fromGit: boolean;
}

type Variables = Readonly<Record<string, string>>;

/** Returns what the program has printed, and what its page shows. `directory` must not exist. */
export async function runFirstProgram(
  { language, page, fromGit }: Page,
  directory: string,
  variables: Variables,
): Promise<{ printed: string; documented: string }> {
  const block = (type: string): string =>
    present(blocksOf(page, { language: type })[0], `the page has a block of ${type}`);
  const [cwd, bin] = [join(directory, "app"), join(directory, "bin")];
  for (const folder of [cwd, bin]) mkdirSync(folder, { recursive: true });
  writeFileSync(join(cwd, FILES[language]), block(language));
  // The flags of the other tests let Go use what it has compiled for them.
  const [goRoot = "", GOFLAGS = ""] = (await go(["env", "GOROOT", "GOFLAGS"])).split("\n");
  symlinkSync(join(goRoot, "bin/go"), join(bin, "go"));
  const PATH = [bin, process.env["PATH"]].join(delimiter);
  if (!fromGit) await run(process.execPath, ["--conditions=source", "packaging/src/main.ts", language], { cwd: ROOT });
  const git = fromGit ? await gitHost(directory) : {};
  const env = { ...variables, ...git, DIST: join(ROOT, "dist"), PATH, GOFLAGS, CGO_ENABLED: "1", CC: "gcc" };
  // The first command makes the project, and the last one runs it.
  const commands = block("sh").trimEnd().split("\n");
  const installation = fromGit ? [commands[0], ...blocksOf(page, FROM_GIT)] : commands.slice(0, -1);
  await run("sh", ["-ec", installation.join("\n")], { cwd, env });
  return { printed: await run("sh", ["-ec", commands.slice(-1).join()], { cwd, env }), documented: block("text") };
}

/** Installs the library for Node from git in `cwd`, which must not exist. Returns the addresses that a client there has. */
export async function addressesOfNodeFromGit(page: string, cwd: string, variables: Variables): Promise<string[]> {
  mkdirSync(cwd);
  writeFileSync(join(cwd, "package.json"), "{}");
  const env = { ...variables, ...(await gitHost(cwd)), npm_config_prefer_offline: "true" };
  await run("sh", ["-ec", blocksOf(page, FROM_GIT).join("\n")], { cwd, env });
  const program = `import { StrongroomClient } from "@strongroom/client";
    const client = await StrongroomClient.connect();
    await client.tokens.lookupSelf();
    console.log(JSON.stringify(client.addresses));
    client.close();`;
  writeFileSync(join(cwd, "main.mjs"), program);
  const types = ["--typeRoots", join(ROOT, "node_modules/@types"), "--types", "node", "--module", "nodenext"];
  await run(join(ROOT, "node_modules/.bin/tsc"), ["--noEmit", "--strict", "--checkJs", ...types, "main.mjs"], { cwd });
  return JSON.parse(await run("node", ["main.mjs"], { cwd, env })) as string[];
}

/** Returns the variables with which git finds the pages' host in `directory`, and so uses no network. */
async function gitHost(directory: string): Promise<Variables> {
  const clone = join(directory, "ops/strongroom.git");
  await run("git", ["clone", "--quiet", "--bare", ROOT, clone]);
  await run("git", ["update-ref", "refs/heads/main", "HEAD"], { cwd: clone });
  const rewrite = {
    GIT_CONFIG_KEY_0: `url.file://${directory}/.insteadOf`,
    GIT_CONFIG_VALUE_0: "https://git.example.com/",
  };
  return { ...rewrite, GIT_CONFIG_COUNT: "1", GIT_ALLOW_PROTOCOL: "file:https" };
}
