import { serve } from "@strongroom/network/testing";
import { expect, it } from "vitest";
import { run } from "../../testing/harness.ts";

it.each([
  [{}, 0],
  [{ migration_problem: "node-2 cannot use the new seal" }, 3],
])("operator unseal -migrate succeeds only if the seal has changed: %j", async (outcome, code) => {
  const body = JSON.stringify({ type: "shamir", sealed: false, t: 1, n: 1, progress: 0, nonce: "", ...outcome });
  const { url } = await serve((_request, response) => response.setHeader("content-type", "application/json").end(body));
  const options = { environment: { VAULT_ADDR: url }, input: "share" };
  expect(await run(["operator", "unseal", "-migrate", "-"], options)).toMatchObject({ code });
});
