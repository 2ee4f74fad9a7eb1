import { expect, it } from "vitest";
import { type FormState, layoutOf } from "./layout.ts";

const state: FormState = {
  fields: {
    strict: { type: "boolean", default: true },
    bucket: { type: "string" },
    quota: { type: "integer" },
    type: { type: "string", default: "local" },
  },
  form: {
    required: ["type", "bucket"],
    common: [],
    conditions: [
      { when: "type", is: ["s3"], fields: ["bucket"] },
      { when: "type", is: ["local"], fields: ["quota"] },
    ],
  },
  edits: {},
};

it("a field appears while its condition holds, by the default, the stored value or the edit", () => {
  expect(layoutOf(state)).toEqual({ first: ["type"], folded: ["strict", "quota"] });
  const inBucket = { first: ["type", "bucket"], folded: ["strict"] };
  expect(layoutOf({ ...state, stored: { type: "s3", quota: 0 } })).toEqual(inBucket);
  expect(layoutOf({ ...state, stored: { type: "local" }, edits: { type: "s3" } })).toEqual(inBucket);
});

it("no stored setting is folded away, and no edit is sent unseen", () => {
  expect(layoutOf({ ...state, stored: { strict: false, quota: 5 } }).first).toEqual(["type", "strict", "quota"]);
  expect(layoutOf({ ...state, edits: { bucket: "b" } }).first).toEqual(["type", "bucket"]);
});
