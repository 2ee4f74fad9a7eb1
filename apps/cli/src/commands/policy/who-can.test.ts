import { expect, it } from "vitest";
import { startHarness } from "../../testing/harness.ts";

it.each([
  [{ answer: "yes" }, 0, /^No entity, .* has read on a\/b\.\n$/],
  [
    { answer: "unknown", reasons: ["sealed"] },
    3,
    /^No holder of read on a\/b was found\.\nUnknown whether the list is complete/,
  ],
  [{ answer: "no", reasons: ["open"] }, 3, /^No holder of read on a\/b was found\.\nThe list is not complete/],
])("who-can takes its text and its exit code from the verdict %j", async (verdict, code, text) => {
  const harness = await startHarness({
    "POST /v1/sys/policies/who-can": [200, { data: { path: "a/b", holders: [], verdict } }],
  });
  const result = await harness.run(["policy", "who-can", "read", "a/b"]);
  await harness.close();
  expect(result).toMatchObject({ code, out: expect.stringMatching(text) });
});
