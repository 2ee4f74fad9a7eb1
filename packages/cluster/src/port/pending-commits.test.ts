import { describe, expect, it } from "vitest";
import { SEQUENCE_WINDOW } from "../state/proposer-table.ts";
import { PendingCommits, type Waiting } from "./pending-commits.ts";

function listener(): { readonly heard: string[]; readonly waiting: Waiting } {
  const heard: string[] = [];
  const waiting = {
    verdict: ({ outcome }: { outcome: string }) => heard.push(outcome),
    notCommitted: (reason: string) => heard.push(reason),
    unknown: () => heard.push("unknown"),
  };
  return { heard, waiting };
}

describe("PendingCommits", () => {
  it("has the lowest open sequence as its floor, in whatever order sequences end", () => {
    const commits = new PendingCommits();
    const { waiting } = listener();
    for (let i = 0; i < 3; i++) commits.open(waiting);
    commits.verdict(2, { outcome: "conflict", guard: 0 });
    expect(commits.floor).toBe(1);
    commits.notCommitted(1, "busy");
    expect(commits.floor).toBe(3);
    commits.cancel(3);
    expect(commits.floor).toBe(4);
  });

  it("raises its floor past a sequence whose client got an unknown outcome", () => {
    const commits = new PendingCommits();
    const { heard, waiting } = listener();
    commits.open(waiting);
    commits.unknown(1);
    expect(commits.floor).toBe(2);
    commits.verdict(1, { outcome: "conflict", guard: 0 });
    expect(heard).toEqual(["unknown"]);
  });

  it("keeps a sequence open after its client has disconnected, while the replica still sends it", () => {
    const commits = new PendingCommits();
    const { heard, waiting } = listener();
    commits.open(waiting);
    commits.detachClient(1);
    expect(commits.floor).toBe(1);
    commits.unknown(1);
    expect([commits.floor, heard]).toEqual([2, []]);
  });

  it("raises its floor past an abandoned proposal, whose client still gets its outcome", () => {
    const commits = new PendingCommits();
    const { heard, waiting } = listener();
    for (let i = 0; i < 3; i++) commits.open(waiting);
    expect([commits.abandon(1), commits.abandon(2), commits.abandon(2)]).toEqual([true, true, false]);
    expect(commits.floor).toBe(3);
    commits.notCommitted(1, "disk-full");
    commits.detachClient(2);
    commits.notCommitted(2, "disk-full");
    commits.endAll();
    expect(heard).toEqual(["disk-full", "unknown"]);
  });

  it("opens no more sequences than the state machine remembers", () => {
    const commits = new PendingCommits();
    const { waiting } = listener();
    for (let i = 0; i < SEQUENCE_WINDOW; i++) commits.open(waiting);
    expect(commits.hasRoom).toBe(false);
    commits.notCommitted(1, "busy");
    expect(commits.hasRoom).toBe(true);
  });
});
