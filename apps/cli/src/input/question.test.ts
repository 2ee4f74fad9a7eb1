import { expect, it } from "vitest";
import { answerOf, confirm } from "./question.ts";
import { processTerminal, type Terminal } from "./terminal.ts";

const QUESTION = { given: undefined, question: "Keys", fallback: "1 2", asks: true };

function answering(line: string | undefined): Terminal {
  return { ...processTerminal(), ask: async () => line };
}

it("takes the default for an empty line, but not for the end of the input", async () => {
  expect(await answerOf(answering(""), QUESTION)).toBe("1 2");
  await expect(answerOf(answering(undefined), QUESTION)).rejects.toThrow("The input has ended");
});

it("does not take the end of the input for a yes", async () => {
  await expect(confirm(answering(undefined))).rejects.toThrow("Nothing was changed.");
});
