/** A page shows what is stored now, or says that it does not. */
import { SeededRandom } from "@strongroom/runtime/testing";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { address, confirm, copied, fill, notices, press, rows, sees, shows, text } from "./page.ts";
import { Site } from "./site.ts";
import { downloads, window } from "./window.ts";

const site: Site = new Site(async () => {
  for (const name of ["ann", "bob"]) await site.person(name);
  await site.write("sys/shares/secret/shop/editor:person:ann", {});
  await site.write("sys/protections/secret/shop", { approvers: ["bob"], direct: ["policy:root"] });
});

/** Lets a test cut the page's streams, and keep the responses of its reads back. */
function network() {
  const { fetch, WebSocket } = globalThis;
  const sockets: InstanceType<typeof WebSocket>[] = [];
  const state = { isCut: false, afterRead: async (): Promise<void> => {} };
  globalThis.WebSocket = class extends WebSocket {
    constructor(url: string | URL) {
      super(url);
      sockets.push(this);
    }
  };
  const spy = vi.spyOn(globalThis, "fetch").mockImplementation(async (target, options) => {
    if (state.isCut && target === "/v1/sys/websocket-ticket") throw new Error("cut");
    const response = await fetch(target, options);
    if (target === "/v1/secret/data/live") await state.afterRead();
    return response;
  });
  onTestFinished(() => {
    spy.mockRestore();
    globalThis.WebSocket = WebSocket;
  });
  const cut = async (): Promise<void> => {
    await shows(() => sockets.at(-1)?.readyState, 1);
    state.isCut = true;
    sockets.at(-1)?.close(4000);
  };
  return Object.assign(state, { cut });
}

describe("a page that follows a stream", () => {
  it("has the newest value once it is live again, wherever a cut falls among the writes", async () => {
    const [net, random] = [network(), new SeededRandom(1)];
    let version = 0;
    const write = async (): Promise<void> => {
      for (let left = random.below(3); left >= 0; left--) await site.put("live", { password: `p${++version}` });
    };
    await write();
    await site.open("secrets/secret/live");
    for (let round = 0; round < 3; round++) {
      await Promise.all([write(), net.cut()]);
      await sees("not live");
      await write();
      net.isCut = false;
      await shows(notices, []);
      await sees(`Version ${version} `);
      expect(await copied("password")).toBe(`p${version}`);
    }
  });

  it("reads again after a read that a change has overtaken", async () => {
    const net = network();
    await site.put("live", { old: "1" });
    net.afterRead = async () => {
      net.afterRead = async () => {};
      await site.put("live", { newer: "1" });
      // The response is slower than the page's pause before its next read.
      await new Promise((resolve) => setTimeout(resolve, 800));
    };
    await site.open("secrets/secret/live");
    await sees("newer");
  });

  it.each(["secrets/secret/", "cluster", "audit"])("says at %s that it is not live", async (page) => {
    const net = network();
    const isLive = () => !text().includes("not live");
    await site.open(page);
    await net.cut();
    await shows(isLive, false);
    net.isCut = false;
    await shows(isLive, true);
  });
});

describe("a secret in a protected folder", () => {
  const approve = (page: string) =>
    site.callAs("bob", "update", "sys/control-group/authorize", { body: { accessor: page.split("/").at(-1) } });
  const open = (page: string) => site.open(page, site.tokenOf("ann"));
  async function askedEdit(key: string, value: string): Promise<string> {
    await open("secrets/secret/shop/db");
    await press(`Change ${key}`);
    await fill({ [`Value of ${key}`]: value });
    for (const name of ["Review changes", "Save", "Ask for approval"]) await press(name);
    await fill({ Reason: "moved" });
    await confirm("Ask");
    await sees('1 approval from "bob"');
    return `approvals/${address().split("/").at(-1)}`;
  }

  it("takes approved edits of different keys, and no second one of the same key", async () => {
    await site.put("shop/db", { host: "a", port: "1" });
    const pages = [await askedEdit("host", "b"), await askedEdit("port", "2")];
    const last = await askedEdit("port", "3");
    for (const [i, page] of pages.entries()) {
      await open("secrets/secret/shop/db");
      await expect
        .poll(rows("Open requests"))
        .toContain("Change secret/shop/db ann, TIME: moved db: changed port pending");
      await approve(page);
      await open(page);
      await sees(`secret/shop/db was saved as version ${i + 2}.`);
    }
    await approve(last).catch(() => {});
    await open(last);
    await sees("Nothing was changed", 'the key "port" has changed');
    expect(await site.get("shop/db")).toEqual({ host: "b", port: "2" });
  });

  it("shows all values, gives them as a file, and takes a dropped one", async () => {
    await site.put("shop/mail", { USER: "shop", PASS: "a b" });
    await open("secrets/secret/shop/mail");
    await press("Show all values");
    await sees("a b");
    await press("Use in a program");
    await sees("strongroom run secret/shop/mail -- PROGRAM");
    await press("Download .env");
    await shows(() => downloads.get("mail.env"), "USER=shop\nPASS='a b'\n");
    await open("secrets/secret/shop/");
    await sees("Import .env", "mail");
    const dataTransfer = { types: ["Files"], files: [new File(["A=1\n"], ".env")] };
    window.dispatchEvent(Object.assign(new window.Event("drop"), { dataTransfer }));
    await sees("Found 1 variable.");
  });
});
