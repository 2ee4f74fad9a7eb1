import type { IncomingMessage, ServerResponse } from "node:http";
import { text } from "node:stream/consumers";
import { serve } from "@strongroom/network/testing";
import { describe, expect, it } from "vitest";
import { EffectMount, WITHOUT_PAUSES } from "../testing/effect-mount.ts";
import { awsFactory } from "./backend.ts";
import { ACCOUNT, Moto } from "./testing/moto.ts";

const moto = new Moto();

describe("a new key of the engine", () => {
  /** Rotates the key of a new user. `refusal` returns the status and the code with which AWS refuses an action of another key than the first. */
  async function rotate(user: string, refusal: (action: string) => readonly [number, string] | undefined) {
    const first = await moto.createUser(user);
    const relay = async (request: IncomingMessage, response: ServerResponse) => {
      const body = await text(request);
      const headers = request.headers as Record<string, string>;
      const isNew = !headers["authorization"]?.includes(first.accessKey);
      const [status, code] = (isNew && refusal(new URLSearchParams(body).get("Action") ?? "")) || [];
      if (status !== undefined)
        return response.writeHead(status).end(`<ErrorResponse><Error><Code>${code}</Code></Error></ErrorResponse>`);
      const answer = await fetch(`http://127.0.0.1:${moto.port}`, { method: "POST", headers, body });
      return response.writeHead(answer.status).end(await answer.text());
    };
    const { url } = await serve((request, response) => void relay(request, response));
    const own = Object.assign(new EffectMount(awsFactory), {
      nowMs: Date.now(),
      timers: WITHOUT_PAUSES,
    });
    await own.ask("POST config/root", { ...moto.fields(first, Number(new URL(url).port)), max_retries: 0 });
    const { accessKey } = first;
    expect(await own.data("POST config/rotate-root")).toEqual({ access_key: expect.not.stringContaining(accessKey) });
    return own;
  }

  it("is tried again after IAM has throttled or failed", async () => {
    const refusals: [number, string][] = [
      [403, "InvalidClientTokenId"],
      [400, "Throttling"],
      [503, "ServiceUnavailable"],
    ];
    const own = await rotate("throttled", () => refusals.shift());
    expect(refusals).toEqual([]);
    expect(await own.ask("POST config/rotate-root")).toMatchObject({ status: 200 });
  });

  it("lets clients try again for a minute if STS does not know it", async () => {
    const own = await rotate("early", (action) =>
      action === "AssumeRole" ? [403, "InvalidClientTokenId"] : undefined,
    );
    await own.ask("POST roles/deploy", { credential_type: "assumed_role", role_arns: `${ACCOUNT}:role/deploy` });
    own.nowMs += 59_000;
    // The listener turns this status into 503, by the subcode that `clients.test.ts` checks.
    expect(await own.ask("GET creds/deploy")).toMatchObject({ status: 500 });
    own.nowMs += 1000;
    expect(await own.ask("GET creds/deploy")).toMatchObject({ status: 400 });
  });
});
