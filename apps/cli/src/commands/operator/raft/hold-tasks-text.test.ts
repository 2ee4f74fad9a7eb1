import { describe, expect, it } from "vitest";
import { tasksText } from "./hold-tasks-text.ts";

describe("tasksText", () => {
  it.each([
    ["write", "  and 4 more\n"],
    ["unlisted", ""],
  ])("counts the tasks after one of the kind %s once", (kind, more) => {
    const task = { kind, path: "a", time: "now", remedy: "Do it" };
    expect(tasksText([task], 5)).toBe(`\nStill to do:\n  ${kind}: a (now)\n      Do it\n${more}`);
  });
});
