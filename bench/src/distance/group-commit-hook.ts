/**
 * Loaded into every thread of a server by `group-commit-switch.ts`. In the replica thread, it opens a Unix socket that
 * turns the wait of group commit on and off, and responds with the counts since the previous message.
 */
import { createServer } from "node:net";
import { join } from "node:path";
import { threadName } from "node:worker_threads";
import type { GroupCounts } from "./group-commit-switch.ts";

interface GroupCommit {
  readonly deadlineMs: number | undefined;
  waits: (this: GroupCommit, nowMs: number) => boolean;
  taken: (this: GroupCommit, nowMs: number) => void;
}

const directory = new URL(import.meta.url).searchParams.get("directory") ?? "";
// The package does not export the class.
const source = new URL("./replica/group-commit.ts", import.meta.resolve("@strongroom/cluster"));
const { prototype } = ((await import(source.href)) as { GroupCommit: { prototype: GroupCommit } }).GroupCommit;
const { waits, taken } = prototype;

let enabled = true;
let counts = { groups: 0, waited: 0 } satisfies GroupCounts;

prototype.waits = function (nowMs) {
  return enabled && waits.call(this, nowMs);
};

prototype.taken = function (nowMs) {
  counts.groups += 1;
  if (this.deadlineMs !== undefined) counts.waited += 1;
  taken.call(this, nowMs);
};

if (threadName?.startsWith("replica")) {
  const listener = createServer((socket) => {
    socket.once("data", (message) => {
      enabled = message.toString() === "on";
      socket.end(JSON.stringify(counts));
      counts = { groups: 0, waited: 0 };
    });
  });
  listener.listen(join(directory, `${process.pid}.socket`)).unref();
}
