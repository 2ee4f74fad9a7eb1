import { describe, expect, it, onTestFinished } from "vitest";
import { type Routes, startHarness } from "../../testing/harness.ts";

const REASON = "1 reader has last read an old version, without reporting";

/** All consumers are current, and this many readers are not. */
function listing(old: number): Routes[string] {
  const counts = { current: 2, outdated: 0, silent: 0, stopped: 0 };
  const verdict = old === 0 ? { answer: "yes" } : { answer: "no", reasons: [REASON] };
  const readers = { since: "2030-01-01T00:00:00Z", old, current: 0, gaps: [] };
  return [200, { data: { consumers: [], counts, complete: true, hidden: 0, readers, verdict } }];
}

describe("consumers -wait", () => {
  it("says once, while it waits, that only a reader is in the way", async () => {
    const node = await startHarness();
    onTestFinished(() => node.close());
    node.routes = {
      get "GET /v1/sys/consumers/secret/app"() {
        return listing(node.seen.filter(({ url }) => url.includes("sys/consumers")).length > 2 ? 0 : 1);
      },
    };
    expect(await node.run(["consumers", "-wait", "secret/app"])).toMatchObject({
      code: 0,
      err: `Still waiting:\n- ${REASON}\nOnce a reader has restarted or ended, say so with -forget=ROLE or -forget=TOKEN.\nIf the readers that do not report cannot matter, add -accept-readers.\n`,
    });
  });
});
