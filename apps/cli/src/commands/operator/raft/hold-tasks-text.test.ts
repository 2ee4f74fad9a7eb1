import { describe, expect, it } from "vitest";
import { tasksText } from "./hold-tasks-text.ts";

describe("tasksText", () => {
  it("lists all tasks, and counts those that the server has left out", () => {
    const tasks = Array.from({ length: 101 }, (_, n) => ({
      kind: "write",
      path: `kv/${n}`,
      time: "T",
      remedy: "Redo",
    }));
    expect(tasksText(tasks, 150).split("\n").slice(-4)).toEqual([
      "  write: kv/100 (T)",
      "      Redo",
      "  and 49 more",
      "",
    ]);
  });
});
