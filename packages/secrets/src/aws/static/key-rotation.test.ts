import type { ServerResponse } from "node:http";
import { text } from "node:stream/consumers";
import { serve } from "@strongroom/network/testing";
import { beforeEach, describe, expect, it } from "vitest";
import { EffectMount, WITHOUT_PAUSES } from "../../testing/effect-mount.ts";
import { awsFactory } from "../backend.ts";

/** One IAM user. `listed` is a stale listing, and `losesAnswer` fails a creation after its effect. */
let user: { keys: string[]; created: number; listed?: readonly string[] | undefined; losesAnswer?: boolean };
let mount: EffectMount;

function answerAsIam(form: URLSearchParams, response: ServerResponse): ServerResponse {
  const action = form.get("Action");
  const fail = (status: number, code: string) =>
    response.writeHead(status).end(`<ErrorResponse><Error><Code>${code}</Code></Error></ErrorResponse>`);
  const answer = (result: string) =>
    response.end(`<${action}Response><${action}Result>${result}</${action}Result></${action}Response>`);
  // The user itself has no permissions.
  if (!form.has("UserName")) return fail(403, "AccessDenied");
  if (action === "GetUser") return answer("<User><UserId>batch-id</UserId></User>");
  if (action === "ListAccessKeys") {
    const members = (user.listed ?? user.keys).map((id) => `<member><AccessKeyId>${id}</AccessKeyId></member>`);
    return answer(`<AccessKeyMetadata>${members.join("")}</AccessKeyMetadata>`);
  }
  if (action === "DeleteAccessKey") {
    user.keys = user.keys.filter((id) => id !== form.get("AccessKeyId"));
    return answer("");
  }
  if (user.losesAnswer !== true && user.keys.length === 2) return fail(409, "LimitExceeded");
  const id = `key-${++user.created}`;
  if (user.keys.length < 2) user.keys.push(id);
  if (user.losesAnswer === true) return fail(500, "ServiceFailure");
  return answer(`<AccessKey><AccessKeyId>${id}</AccessKeyId><SecretAccessKey>secret</SecretAccessKey></AccessKey>`);
}

beforeEach(async () => {
  user = { keys: [], created: 0 };
  mount = Object.assign(new EffectMount(awsFactory), { nowMs: Date.UTC(2030, 0, 1) });
  mount.timers = WITHOUT_PAUSES;
  const { url: iam_endpoint } = await serve((request, response) => {
    void text(request).then((body) => answerAsIam(new URLSearchParams(body), response));
  });
  await mount.ask("POST config/root", {
    access_key: "engine",
    secret_key: "secret",
    region: "us-east-1",
    iam_endpoint,
  });
  await mount.ask("POST static-roles/batch", { username: "batch", rotation_period: "1h" });
  await mount.ask("POST rotate-role/batch");
  expect(user.keys).toEqual(["key-1", "key-2"]);
});

describe("the rotation of a static role", () => {
  it("ends the previous key although the current one was deleted by hand", async () => {
    user.keys = ["key-1"];
    await mount.ask("POST rotate-role/batch");
    expect(user.keys).toEqual(["key-3"]);
    await mount.ask("DELETE static-roles/batch");
    expect(user.keys).toEqual([]);
  });

  it("keeps the current key after an interrupted attempt whose listing lacked it", async () => {
    Object.assign(user, { listed: ["key-1"], losesAnswer: true });
    expect((await mount.ask("POST rotate-role/batch")).error).toContain("ServiceFailure");
    Object.assign(user, { listed: undefined, losesAnswer: false });
    mount.nowMs += 120_000;
    await mount.tick();
    expect(user.keys).toEqual(["key-2", "key-4"]);
    expect(await mount.data("GET static-creds/batch")).toMatchObject({ access_key: "key-4" });
  });
});
