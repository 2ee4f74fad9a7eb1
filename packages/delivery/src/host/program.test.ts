import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { runningProcesses } from "@strongroom/os/programs";
import { nodeTimers } from "@strongroom/runtime/node";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { Program } from "./program.ts";

let folder: string;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "program-"));
});

afterEach(() => rmSync(folder, { recursive: true }));

const processOf = (id: number) => runningProcesses()?.find((each) => each.id === id);

/** Starts a script that waits for a server two levels below it, as `npm start` does. */
async function startWrapped(keepsTerminal: boolean, prelude = "") {
  const file = join(folder, "id");
  const env = { ...process.env, SERVER: `${prelude} echo $$ >${file}.new; mv ${file}.new ${file}; exec sleep 600` };
  const command = ["sh", "-c", `sh -c 'sh -c "$SERVER"; true'; true`];
  const program = new Program(command, { env, stdio: "ignore", keepsTerminal }, nodeTimers);
  await expect.poll(() => existsSync(file)).toBe(true);
  return { program, server: Number(readFileSync(file, "utf8")) };
}

describe.each([true, false])("a program with keepsTerminal %s", (keepsTerminal) => {
  it("is stopped with all its processes", async () => {
    const { program, server } = await startWrapped(keepsTerminal);
    expect(processOf(server)?.group === processOf(process.pid)?.group).toBe(keepsTerminal);
    await program.stop("SIGTERM", 600_000);
    expect([await program.ended, processOf(server)]).toEqual(["SIGTERM", undefined]);
  });

  it("is killed if one of its processes ignores the signal", async () => {
    const { program, server } = await startWrapped(keepsTerminal, "trap '' TERM;");
    await program.stop("SIGTERM", 100);
    expect(processOf(server)).toBeUndefined();
  });

  it("is stopped after a signal has ended only its first process", async () => {
    const { program, server } = await startWrapped(keepsTerminal);
    program.signal("SIGTERM");
    await program.ended;
    expect(processOf(server)).toBeDefined();
    await program.stop("SIGTERM", 600_000);
    expect(processOf(server)).toBeUndefined();
  });

  it("reports only the code of an error at its start", async () => {
    const start = (name: string, env: NodeJS.ProcessEnv) =>
      new Program([name], { env, stdio: "ignore", keepsTerminal }, nodeTimers).ended;
    expect(await start(join(folder, "absent"), {})).toEqual({ errorCode: "ENOENT" });
    expect(await start("/bin/true", { KEY: "secret\0" })).toEqual({ errorCode: "ERR_INVALID_ARG_VALUE" });
  });
});
