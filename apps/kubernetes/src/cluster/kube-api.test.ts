import type { RequestListener } from "node:http";
import { setImmediate as turn } from "node:timers/promises";
import { serve } from "@strongroom/network/testing";
import { describe, expect, it } from "vitest";
import { KubeApi } from "./kube-api.ts";
import { SECRETS } from "./objects.ts";

async function apiOf(handler: RequestListener) {
  const { url: host } = await serve(handler);
  const state = { forgotten: 0, watched: [] as unknown[] };
  const server = async () => ({ host, caCert: "", token: "t" });
  const api = new KubeApi({ namespace: "a", server, forget: () => void state.forgotten++ });
  const watch = async () => {
    for await (const { object } of api.watch(SECRETS, { resourceVersion: "1" }, new AbortController().signal)) {
      state.watched.push(object);
    }
  };
  return { api, state, watch };
}

describe("KubeApi", () => {
  it("joins the lines of a watch across chunks, and throws its ERROR event", async () => {
    const events = [
      { type: "ADDED", object: "ä" },
      { type: "DELETED", object: "b" },
      { type: "ERROR", object: { code: 410, message: "too old" } },
    ];
    const bytes = Buffer.from(events.map((event) => `${JSON.stringify(event)}\n`).join(""));
    const { state, watch } = await apiOf((_request, response) => {
      // The cut lies inside the first character of two bytes.
      response.write(bytes.subarray(0, 27), () => void turn().then(() => response.end(bytes.subarray(27))));
    });
    await expect(watch()).rejects.toMatchObject({ responseStatus: 410 });
    expect(state.watched).toEqual(["ä", "b"]);
  });

  it.each([
    [401, 2],
    [403, 0],
    [200, 0],
  ])(
    "after the status %i without JSON forgets its credentials %i times, and quotes nothing",
    async (responseStatus, forgotten) => {
      const { api, state, watch } = await apiOf((_request, response) =>
        response.writeHead(responseStatus).end("hidden\n"),
      );
      const failure = { responseStatus, message: expect.not.stringContaining("hidden") };
      await expect(api.get(SECRETS, { name: "a" })).rejects.toMatchObject(failure);
      await expect(watch()).rejects.toMatchObject(failure);
      expect(state.forgotten).toBe(forgotten);
    },
  );

  it("lists all pages, also an empty one", async () => {
    const pages: Record<string, object> = {
      "": { items: [1], metadata: { continue: "b" } },
      b: { items: null, metadata: { continue: "c" } },
      c: { items: [2], metadata: {} },
    };
    const { api } = await apiOf(({ url = "" }, response) =>
      response.end(JSON.stringify(pages[/continue=(\w*)/.exec(url)?.[1] ?? ""])),
    );
    expect(await api.list(SECRETS)).toEqual([1, 2]);
  });
});
