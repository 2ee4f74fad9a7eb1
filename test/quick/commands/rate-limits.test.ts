import { expect, it, onTestFinished } from "vitest";
import { Site } from "./site.ts";

const NAMES = Array.from({ length: 12 }, (_, i) => `rl/${i}`);

it.each([
  { command: "kv delete -recursive -yes secret/rl/", path: "secret", left: 0 },
  { command: "recover -snapshot-id=ID secret/rl/", path: "secret", left: NAMES.length },
  { command: "trash restore -yes secret/rl/", path: "", left: NAMES.length },
])(
  "finishes $command under a rate limit that admits no batch",
  { timeout: 30_000 },
  async ({ command, path, left }) => {
    const site = await Site.open();
    for (const name of NAMES) await site.put(name, { value: "saved" });
    const id = await site.loadSnapshot();
    if (left > 0) await site.run("kv delete -recursive -yes secret/rl/");
    await site.write("sys/quotas/rate-limit/q", { path, rate: 8, interval: "1s" });
    const ticks = setInterval(() => site.time.advance(1000), 1000);
    onTestFinished(() => clearInterval(ticks));
    const { code, err } = await site.run(command.replace("ID", id));
    expect([code, err]).toEqual([0, expect.stringContaining("The server limits the rate of requests")]);
    site.time.advance(1000);
    expect((await site.run("kv list secret/rl/")).out.match(/^\d+$/gm) ?? []).toHaveLength(left);
  },
);
