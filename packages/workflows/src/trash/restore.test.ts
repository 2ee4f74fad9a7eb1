import { describe, expect, it } from "vitest";
import type { Api } from "../api.ts";
import { restore } from "./restore.ts";

const ENTRY = { path: "sys/namespaces/team" };
const pause = async (): Promise<void> => {};

/** Refuses a number of requests, with the members that the errors of the command or of the console have. */
function refusing(count: number, members: object): Api {
  let left = count;
  const error = Object.assign(new Error("refused"), { status: 400, ...members });
  const send = () => (left-- > 0 ? Promise.reject(error) : Promise.resolve({ data: ENTRY }));
  return { send };
}

describe("restore", () => {
  it.each([{ subcode: "still_deleting" }, { refusal: { subcode: "still_deleting" } }])(
    "waits for a namespace that is still being deleted, but not for ever: %j",
    async (members) => {
      expect(await restore(refusing(3, members), ENTRY, { pause })).toMatchObject(ENTRY);
      await expect(restore(refusing(Infinity, members), ENTRY, { pause })).rejects.toThrow("refused");
    },
  );

  it("repeats no other refusal", async () => {
    await expect(restore(refusing(1, { subcode: "not_in_trash" }), ENTRY, { pause })).rejects.toThrow("refused");
  });
});
