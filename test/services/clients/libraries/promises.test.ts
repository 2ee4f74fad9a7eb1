/** The scenarios that prove the promises of the libraries for Node, Go and Python. `scenarios.test.ts` has the others. */
import { describe, expect, it } from "vitest";
import { revocationScenarios, waitingScenarios } from "./delay-scenarios.ts";
import { errorScenarios } from "./error-scenarios.ts";
import { memberScenarios, scriptedMemberScenarios } from "./member-scenarios.ts";
import { pauseScenarios } from "./pause-scenarios.ts";
import { slowScenarios } from "./slow-scenarios.ts";
import { changes, startWatch, times, upTo } from "./steps.ts";
import { checkAtTheEnd, IS_FULL, together, World } from "./world.ts";

const world = new World();

describe("with one address, a library", () => memberScenarios(world));
describe("errors", () => errorScenarios(world));
describe("revocations", () => revocationScenarios(world));
// These mostly wait.
describe.concurrent("background work", () => {
  waitingScenarios(world);
  scriptedMemberScenarios(world);
});
describe.concurrent("slow systems", () => slowScenarios(world));
describe("pauses", () => pauseScenarios(world));

describe("a failover", () => {
  it("killed leaders lose no write and double none, and a watch sees each once and in order", async () => {
    const WRITERS = 4;
    const clients = await world.each(async (library) => {
      const path = `app/failover/${library.name}`;
      const [watcher, writer] = [await world.connect(library), await world.connect(library)];
      await startWatch(watcher, `${path}/0`);
      return { name: library.name, path, watcher, writer, written: Array<number>(WRITERS).fill(0) };
    });
    const end = new AbortController();
    let restart: Promise<void> | undefined;
    const writing = together(clients, ({ path, writer, written }) =>
      times(WRITERS, async (i) => {
        for (let number = 1; !end.signal.aborted; number++) {
          expect(await writer.put({ path: `${path}/${i}`, json: "{}" })).toBe(number);
          written[i] = number;
          // The writers would take the cores from a node that starts.
          if (!IS_FULL) await restart;
        }
      }),
    );
    const progress = async (): Promise<void> => {
      const counts = () => clients.flatMap(({ written }) => written);
      const before = counts();
      await expect.poll(() => counts().every((count, i) => count > (before[i] ?? 0) + 1)).toBe(true);
    };
    const killing = async (): Promise<void> => {
      for (const _ of upTo(2)) {
        await progress();
        const leader = await world.cluster.leader();
        await world.cluster.kill(leader);
        await progress();
        restart = world.reopen(leader);
        await restart;
      }
    };
    await Promise.all([writing, killing().finally(() => end.abort())]);
    await together(clients, async ({ path, watcher, written }) => {
      expect(await times(WRITERS, async (i) => (await watcher.get({ path: `${path}/${i}` })).version)).toEqual(written);
      await expect
        .poll(async () => (await changes(watcher)).map(({ version }) => version))
        .toEqual(upTo(written[0] ?? 0));
    });
  });
});

checkAtTheEnd(world);
