import { describe, expect, it } from "vitest";
import { tasksText } from "./hold-tasks-text.ts";

describe("tasksText", () => {
  it("lists a hundred tasks, and counts the others with those that the server has left out", () => {
    const tasks = Array.from({ length: 101 }, (_, n) => ({
      kind: "write",
      path: `kv/${n}`,
      time: "T",
      remedy: "Redo",
    }));
    expect(tasksText(tasks, 150).split("\n").slice(-4)).toEqual([
      "  write: kv/99 (T)",
      "      Redo",
      "  and 50 more (see -format=json)",
      "",
    ]);
  });
});
