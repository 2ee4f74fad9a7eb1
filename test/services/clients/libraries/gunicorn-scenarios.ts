/** The scenarios in which Gunicorn runs web_app.py in two workers. */
import { join } from "node:path";
import { freePort, startProgram } from "@strongroom/network/testing";
import { expect, it, onTestFinished } from "vitest";
import { times } from "./steps.ts";
import { PYTHON_LIBRARY, python } from "./toolchains.ts";
import { IS_FULL, type World } from "./world.ts";

/** Each of the first two has a fork, and gevent's patches before or after it. */
const WAYS = [
  "--preload --worker-class=gevent web_app",
  "--preload --worker-class=gevent patched_app",
  "--preload --threads=4 web_app",
  "--preload web_app",
  "--worker-class=gevent web_app",
];

interface Answer {
  readonly pid: number;
  readonly version: number;
  readonly seesLoop: boolean;
}

export function gunicornScenarios(world: World): void {
  it.each(IS_FULL ? WAYS : WAYS.slice(0, 2))("serves, follows and reports in each worker with %s", async (way) => {
    const [kv, path, port] = [world.root.kv("secret"), `app/gunicorn/${WAYS.indexOf(way)}`, await freePort()];
    await kv.put(path, {});
    const get = async (target = ""): Promise<Answer> => {
      const options = { headers: { connection: "close" }, signal: AbortSignal.timeout(60_000) };
      return (await (await fetch(`http://127.0.0.1:${port}/${target}`, options)).json()) as Answer;
    };
    const PYTHONPATH = `${join(PYTHON_LIBRARY, "src")}:${import.meta.dirname}`;
    const env = { ...world.variables([0]), HOME: world.folder, PYTHONPATH, SECRET: path };
    const command = [await python(), "-m", "gunicorn", "--workers=2", `--bind=127.0.0.1:${port}`, ...way.split(" ")];
    const stop = await startProgram(command, () => get(), env);
    onTestFinished(stop);

    const versions = new Map<number, number>();
    const versionsOfWorkers = async (): Promise<number[]> => {
      for (const { pid, version, seesLoop } of await times(8, () => get())) {
        expect(seesLoop).toBe(false);
        versions.set(pid, version);
      }
      return [...versions.values()];
    };
    await expect.poll(versionsOfWorkers).toEqual([1, 1]);
    await expect.poll(() => world.consumersOf(`secret/${path}`)).toEqual(["current", "current"]);
    const written = await times(40, async () => (await get("write")).version);
    expect(new Set(written).size).toBe(40);
    await kv.put(path, {});
    await expect.poll(() => world.consumersOf(`secret/${path}`)).toEqual(["outdated", "outdated"]);
    await expect.poll(versionsOfWorkers).toEqual([2, 2]);
    await expect.poll(() => world.consumersOf(`secret/${path}`)).toEqual(["current", "current"]);
  });
}
