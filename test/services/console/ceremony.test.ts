/** The tests share one cluster and run in order: browsers initialize it, unseal it, and replace its shares. */
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { LocalCluster } from "@strongroom/cli";
import { run } from "@strongroom/cli/testing";
import { eventually } from "@strongroom/runtime/testing";
import { Gpg } from "@strongroom/seal/testing";
import type { Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { createCluster } from "../local-cluster.ts";
import { portBlock } from "../port-block.ts";
import { browsers, button, confirm, inspect, link, logIn, sees } from "./browser.ts";

const PHONE = { viewport: { width: 360, height: 740 } };
const NAMES = ["Ana", "Bo", "Chen", "<b>Dee</b>"];
const WRONG_SHARE = Buffer.alloc(33, 7).toString("base64");

const newPage = browsers();
const basePort = portBlock({ nodes: 4 });
const directory = mkdtempSync(join(tmpdir(), "strongroom-ceremony-"));
let cluster: LocalCluster;
/** One node that a key service unseals. */
let single: LocalCluster;
let shares: string[] = [];
let rootToken = "";
let recovery: { readonly keys: readonly string[]; readonly token: string };

beforeAll(async () => {
  const port = await basePort();
  const seal = [{ static: { current_key: "0123456789abcdef".repeat(4), current_key_id: "one" } }];
  const create = (name: string, nodes: number, first: number, config: Record<string, unknown>) =>
    createCluster({ directory: join(directory, name), nodes, basePort: first, workers: 1, ui: true, config });
  cluster = await create("three", 3, port, { cluster_name: "production" });
  single = await create("one", 1, port + 30, { seal });
  await Promise.all([cluster.startNode(0), single.startNode(0)]);
});

afterAll(async () => {
  await Promise.all([cluster?.close(), single?.close()]);
  rmSync(directory, { recursive: true, force: true });
});

function url(node: number, page: string): string {
  return `${cluster.nodes[node]?.apiAddress}/ui/${page}`;
}

/** Makes a request as root, which must succeed. */
async function call(node: number, method: "GET" | "PUT", path: string, body?: object, token = rootToken) {
  const response = await cluster.request(node, { method, path, token, ...(body && { body: JSON.stringify(body) }) });
  expect(response.status, response.text).toBeLessThan(300);
  return response.json;
}

async function visit(address: string, options?: typeof PHONE): Promise<Page> {
  const page = await newPage(options);
  await page.goto(address);
  return page;
}

async function give(page: Page, share: string | undefined, label = "Your key share"): Promise<void> {
  await page.getByLabel(label).fill(share ?? "");
  await page.keyboard.press("Enter");
}

/** Gives a share from a terminal, and returns the command's output. */
async function joinFromTerminal(page: Page, share: string | undefined): Promise<string> {
  const environment = { VAULT_ADDR: cluster.nodes[1]?.apiAddress ?? "", VAULT_CACERT: cluster.caCertificateFile };
  const { code, out, err } = await run(["ceremony", "join", page.url().slice(-36)], {
    environment,
    typed: share ?? "",
  });
  expect(code, err).toBe(0);
  return out;
}

async function reveal(page: Page, name: string): Promise<string> {
  await button(page, `Show ${name}`).click();
  return page
    .locator(".value", { has: button(page, `Hide ${name}`) })
    .locator("code")
    .innerText();
}

async function split(page: Page, names: readonly string[], threshold: number): Promise<void> {
  await page.getByLabel("Number of shares").fill(String(names.length));
  await page.getByLabel("Shares needed").fill(String(threshold));
  for (const [i, name] of names.entries()) await page.getByLabel(`Custodian ${i + 1}`).fill(name);
  expect(await page.locator(".command").innerText()).toContain(`-threshold=${threshold} `);
}

async function takeShares(page: Page, names: readonly string[]): Promise<string[]> {
  const taken: string[] = [];
  for (const name of names) taken.push(await reveal(page, `the share of ${name}`));
  return taken;
}

async function confirmSaved(page: Page): Promise<void> {
  await page.getByLabel(/^Every share/).check();
  await button(page, "Continue").click();
}

const seat = (page: Page, name: string) => page.getByRole("listitem").filter({ hasText: name });
const overflows = (page: Page) => page.evaluate("document.documentElement.scrollWidth > innerWidth");

describe("the ceremony room of a new node", () => {
  it("initializes a cluster, and one browser unseals it with several shares", async () => {
    const page = await visit(cluster.nodes[0]?.apiAddress ?? "");
    await split(page, NAMES, 3);
    await inspect(page, "ceremony-initialize");
    await button(page, "Initialize").click();
    await sees(page, "Save the key shares");
    shares = await takeShares(page, NAMES);
    rootToken = await reveal(page, "the root token");
    const [file] = await Promise.all([page.waitForEvent("download"), button(page, "Download the share of Bo").click()]);
    expect(readFileSync(await file.path(), "utf8")).toBe(`${shares[1]}\n`);
    await inspect(page, "ceremony-handout");
    await confirmSaved(page);
    for (const share of shares.slice(0, 2)) {
      await give(page, share);
      await button(page, "Give another share").click();
    }
    await give(page, shares[2]);
    await sees(page, "The cluster is unsealed");
  });
});

describe("the ceremony room of three nodes", () => {
  beforeAll(growAndSeal);

  it("unseals three nodes from three browsers, one with a wrong share first", async () => {
    const ana = await visit(url(0, ""));
    await sees(ana, "production");
    await inspect(ana, "ceremony-unseal");
    await give(ana, shares[0]);
    await sees(ana, "Your share was accepted");
    const room = `ceremony/${ana.url().slice(-36)}`;
    const [bo, chen] = await Promise.all([visit(url(1, room), PHONE), visit(url(2, room))]);
    await sees(bo, "production");
    await sees(seat(bo, "Ana"), "Gave a share");
    await sees(seat(chen, "<b>Dee</b>"), "Waiting");
    for (const { id } of cluster.nodes) await sees(seat(chen, id), /^Sealed/);

    await give(bo, WRONG_SHARE);
    await sees(bo, "This share is wrong");
    await sees(chen, "1 wrong share was refused");
    await inspect(bo, "ceremony-phone");
    expect(await overflows(bo)).toBe(false);
    // The field is empty and has the focus.
    await bo.keyboard.type(`${shares[1]} \n`);
    await sees(seat(chen, "Bo"), "Gave a share");
    await inspect(chen, "ceremony-room");

    await give(chen, shares[2]);
    for (const page of [ana, bo, chen]) {
      await sees(page, "The cluster is unsealed");
      for (const { id } of cluster.nodes) await sees(seat(page, id), "Unsealed");
      expect(await page.evaluate("sessionStorage.length")).toBe(0);
    }
    await inspect(ana, "ceremony-unsealed");
    for (const { index } of cluster.nodes)
      expect(await call(index, "GET", "sys/seal-status")).toMatchObject({ sealed: false });
  });

  it("checks a share without sending it", async () => {
    const page = await visit(url(1, "ceremony/drill"), PHONE);
    const sent: string[] = [];
    page.on("request", (request) => sent.push(request.url() + request.postData()));
    await give(page, "Unseal Key 3: x");
    await sees(page, "This is not a key share");
    await give(page, WRONG_SHARE);
    await sees(page, "This share is wrong");
    await give(page, shares[2]);
    await sees(seat(page, "Chen"), "Checked");
    await sees(page, "2 more must be checked");
    await inspect(page, "ceremony-drill");
    expect(await overflows(page)).toBe(false);
    expect(sent.filter((text) => text.includes(shares[2] ?? ""))).toEqual([]);
  });

  it("generates a root token without a login, which only the first browser can read", async () => {
    const ana = await visit(url(0, "ceremony/generate-root"));
    await give(ana, shares[0]);
    await sees(ana, "Keep this tab open");
    const bo = await visit(ana.url());
    await sees(bo, "a login that can read and change everything");
    expect(await joinFromTerminal(ana, shares[2])).toContain("Cluster: production");
    await sees(seat(bo, "Chen"), "Gave a share");
    await give(bo, shares[1]);
    await sees(bo, "The root token is generated");
    expect(await button(bo, "Show the root token").count()).toBe(0);
    const token = await reveal(ana, "the root token");
    await inspect(ana, "ceremony-root-token");
    expect((await call(0, "GET", "auth/token/lookup-self", undefined, token))?.data).toMatchObject({
      policies: ["root"],
    });
    await button(ana, "I have saved the token").click();
    expect(await ana.content()).not.toContain(token);
  });

  it("lists a ceremony for operators, and shows its cancellation to custodians", async () => {
    const operator = await newPage();
    await logIn(operator, url(2, "secrets"), rootToken);
    await operator.goto(url(2, "ceremony/generate-root"));
    await button(operator, "Start the ceremony").click();
    await sees(operator, "Keep this tab open");
    await link(operator.getByRole("main"), "Ceremonies").click();
    await sees(operator, "In progress");
    await inspect(operator, "ceremony-lobby");
    await link(operator.getByRole("table"), "Generate a root token").click();
    const custodian = await visit(operator.url());
    await sees(custodian, "What you approve");
    expect(await button(custodian, "End the ceremony").count()).toBe(0);
    await button(operator, "End the ceremony").click();
    await confirm(operator, "End the ceremony");
    await sees(custodian, "The ceremony was cancelled");
    await custodian.goto(url(0, "ceremony/00000000-0000-0000-0000-000000000000"));
    await sees(custodian, "There is no such ceremony");
  });

  it("replaces the shares once their new custodians have confirmed them", async () => {
    const names = ["Eve", "Finn", "Gus"];
    const operator = await newPage();
    await logIn(operator, url(2, "secrets"), rootToken);
    await operator.goto(url(2, "ceremony/rekey"));
    await split(operator, names, 2);
    await button(operator, "Start the ceremony").click();
    await sees(operator, "3, of which 2 are needed");
    await inspect(operator, "ceremony-rekey");
    const custodian = await visit(operator.url(), PHONE);
    await joinFromTerminal(operator, shares[0]);
    await give(custodian, shares[1]);
    await sees(custodian, "Your share was accepted");
    await give(operator, shares[2]);
    const fresh = await takeShares(operator, names);
    await confirmSaved(operator);
    await give(custodian, shares[0], "Your new key share");
    await sees(custodian, "This share is wrong");
    await give(custodian, fresh[0], "Your new key share");
    await sees(seat(operator, "Eve"), "Gave a share");
    await joinFromTerminal(operator, fresh[2]);
    for (const page of [operator, custodian]) await sees(page, "The key shares are replaced");
    expect(await call(0, "GET", "sys/seal-status")).toMatchObject({ n: 3, t: 2 });
  });
});

describe("the ceremony room with a key service", () => {
  it("keeps recovery keys and the root token on screen while the node opens by itself", async () => {
    const page = await visit(single.nodes[0]?.apiAddress ?? "", PHONE);
    await split(page, ["Ana", "Bo"], 2);
    const opened = page.waitForResponse(
      async (response) =>
        response.url().endsWith("sys/seal-status") && (await response.text()).includes('"sealed":false'),
    );
    await button(page, "Initialize").click();
    await opened;
    await sees(page, "Save the recovery keys");
    expect(await button(page, "Continue").isDisabled()).toBe(true);
    const keys = await takeShares(page, ["Ana", "Bo"]);
    recovery = { keys, token: await reveal(page, "the root token") };
    expect(await overflows(page)).toBe(false);

    const asked = page.waitForEvent("dialog");
    await page.evaluate("setTimeout(() => location.reload())");
    await (await asked).dismiss();
    await confirmSaved(page);
    await page.getByRole("link", { name: "Check a key share" }).click();
    await give(page, keys[1]);
    await sees(page, "Your share is valid");
  });

  it("replaces recovery keys with one that is encrypted to a PGP key", async () => {
    const gpg = new Gpg();
    onTestFinished(() => gpg.close());
    const buffer = Buffer.from(gpg.createKey("eve"), "base64");
    const page = await newPage();
    await logIn(page, `${single.nodes[0]?.apiAddress}/ui/secrets`, recovery.token);
    await link(page, "Ceremonies").click();
    await page.getByRole("link", { name: "Replace the key shares" }).click();
    await split(page, ["Eve"], 1);
    await page.getByLabel("Encrypt each share").check();
    await page
      .getByLabel("Public PGP key 1")
      .setInputFiles({ name: "eve.gpg", mimeType: "application/pgp-keys", buffer });
    await button(page, "Start the ceremony").click();
    await sees(page, gpg.fingerprint("eve").toLowerCase());
    await give(page, recovery.keys[0]);
    await button(page, "Give another share").click();
    await give(page, recovery.keys[1]);
    const message = await reveal(page, "the share of Eve");
    await confirmSaved(page);
    await give(page, message, "Your new key share");
    await sees(page, "decrypt it first");
    await give(page, gpg.decrypt(Buffer.from(message, "base64")), "Your new key share");
    await sees(page, "The key shares are replaced");
  });
});

/** Adds two voters, and then seals all three nodes. */
async function growAndSeal(): Promise<void> {
  await eventually(() => call(0, "GET", "auth/token/lookup-self"));
  const others = [1, 2].map(async (index) => {
    const made = await call(0, "PUT", "sys/storage/raft/join-token", {});
    await cluster.startNode(index, { joinToken: String(made?.data?.["token"]) });
  });
  await Promise.all(others);
  for (const { index } of cluster.nodes) {
    await eventually(async () => {
      const status = await call(index, "GET", "sys/seal-status");
      if (status?.["sealed"]) for (const share of shares.slice(0, 3)) await cluster.unseal(share, index);
      await call(index, "GET", "auth/token/lookup-self");
    });
  }
  await eventually(async () => {
    const config = (await call(0, "GET", "sys/storage/raft/configuration"))?.data?.["config"];
    expect(config).toMatchObject({ servers: [{ voter: true }, { voter: true }, { voter: true }] });
  });
  const leader = await cluster.leader();
  for (const { index } of cluster.nodes) if (index !== leader) await call(index, "PUT", "sys/seal");
  await call(leader, "PUT", "sys/seal");
}
