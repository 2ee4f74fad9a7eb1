/** The limits on what a link keeps of the answers of a server that a tenant has chosen. */
import { AzureServer, GoogleServer, startApi, type VaultServer } from "@strongroom/cloud/testing";
import { describe, expect, it, onTestFinished } from "vitest";
import type { Body } from "./link-scene.ts";
import { linkScene, writeLink } from "./link-scene.ts";

const HUGE = "x".repeat(1_000_000);

/** Makes a page of a listing. `next` is the position of the following page, or empty. */
type Page = (names: readonly string[], next: string, origin: string) => object;

const SERVICES: readonly (readonly [string, (new () => VaultServer) | undefined, Page])[] = [
  ["aws", undefined, (names, NextToken) => ({ SecretList: names.map((Name) => ({ Name })), NextToken })],
  ["gcp", GoogleServer, (names, nextPageToken) => ({ secrets: names.map((name) => ({ name })), nextPageToken })],
  [
    "azure",
    AzureServer,
    (names, next, origin) => ({ value: names.map((id) => ({ id })), nextLink: next && `${origin}/secrets?at=${next}` }),
  ],
];

async function listening(Server: new () => VaultServer): Promise<VaultServer> {
  const vault = new Server();
  await vault.listen();
  onTestFinished(() => vault.close());
  return vault;
}

/** Returns the fields of a link to a server that answers each listing with `answer`. */
async function serverOf(
  Server: (new () => VaultServer) | undefined,
  answer: (origin: string) => object,
): Promise<Body> {
  if (Server === undefined) {
    const { url, close } = await startApi(() => ({ status: 200, json: answer("") }));
    onTestFinished(close);
    return { service: "aws", endpoint: url, region: "eu-west-1", access_key: "key", secret_key: "secret" };
  }
  const vault = await listening(Server);
  vault.fault = ({ url }) => (url.pathname.endsWith("/secrets") ? { status: 200, json: answer(vault.url) } : undefined);
  return vault.fields();
}

describe.each(SERVICES)("a listing of %s", (_service, Server, pageOf) => {
  const long = (page: number) => Array.from({ length: 100 }, (_, at) => `${page}-${at}-`.padEnd(500, "x"));

  it.each([
    ["a name is too long", () => [HUGE], "", "a name of over 1024 characters", 1],
    ["a position is too long", () => ["a"], HUGE, "a position of over 8192 characters", 1],
    ["a page has too many values", () => Array(60_000).fill(""), "", "more than 100000 JSON values", 1],
    ["a page is too large", () => Array(5).fill(HUGE), "", "larger than", 1],
    ["its pages exceed the memory of jobs", long, "", "limits.job_memory", 200],
  ])("ends when %s", async (name, namesOf, padding, error, mostPages) => {
    const world = await linkScene(name.includes("memory") ? { limits: { jobs: 8 * 2 ** 20 } } : {});
    let pages = 0;
    const fields = await serverOf(Server, (origin) => pageOf(namesOf(pages), `${++pages}${padding}`, origin));
    expect(await writeLink(world, { ...fields, direction: "mirror" })).toMatchObject({
      state: "failing",
      last_error: expect.stringContaining(error),
    });
    expect(pages).toBeLessThanOrEqual(mostPages);
  });
});

describe("a link", () => {
  it.each([
    ["an access token", /token$/, { access_token: HUGE, expires_in: 3600 }, "the access token has more than"],
    ["a secret", /secrets\/a$/, { id: "a/1", value: HUGE }, "larger than"],
    ["a version", /secrets\/a$/, { id: `a/${"1".repeat(2000)}`, value: "" }, "a name of over"],
    ["tags", /secrets\/a$/, { tags: { a: "x".repeat(100_000) } }, "tags have more than"],
  ])("keeps %s only up to a limit", async (name, path, json, error) => {
    const [world, vault] = [await linkScene(), await listening(AzureServer)];
    vault.put("a", "remote");
    vault.fault = ({ url }) => (path.test(url.pathname) ? { status: 200, json } : undefined);
    if (name === "tags") await world.put("app/a", { value: "local" });
    const status = await writeLink(world, { ...vault.fields(), direction: name === "tags" ? "push" : "mirror" });
    expect(JSON.stringify(status)).toContain(error);
  });
});
