import { startTestServer } from "@strongroom/api/testing";
import { kvFactory } from "@strongroom/secrets";
import { authOf, bodyOf } from "@strongroom/system/testing";
import { describe, expect, it, onTestFinished } from "vitest";
import type { Connection } from "../http/connection.ts";
import type { Terminal } from "../input/terminal.ts";
import { regainAuthority, revokeRootTokens } from "./authority.ts";

async function open() {
  const server = await startTestServer(kvFactory);
  onTestFinished(() => server.close());
  const { node } = server;
  const address = new URL(`http://127.0.0.1:${server.port}`);
  const connection = (token?: string) => ({ address, caCertificates: [], token }) as Partial<Connection> as Connection;
  const said: string[] = [];
  const regain = (
    typed: (string | undefined)[],
    { isTerminal = false, token = undefined as string | undefined } = {},
  ) => {
    const terminal = {
      error: (text) => void said.push(text),
      promptHidden: async () => typed.shift() ?? "",
      ...(isTerminal && { ask: async () => "" }),
    } as Partial<Terminal> as Terminal;
    return regainAuthority(terminal, connection(token));
  };
  const create = async (body: object) => authOf(await node.call("update", "auth/token/create-orphan", { body })).token;
  /** Returns undefined for a token that has ended. */
  const policiesOf = (token: string) =>
    node.call("read", "auth/token/lookup-self", { token }).then(
      (result) => (bodyOf(result) as { policies: string[] }).policies,
      () => undefined,
    );
  return { node, connection, said, regain, create, policiesOf };
}

describe("regainAuthority", () => {
  it("asks for no share if the connection has a root token", async () => {
    const { node, said, regain } = await open();
    expect([await regain([], { token: node.rootToken }), said]).toEqual([node.rootToken, []]);
  });

  it("makes a root token of different shares, and asks again at a terminal for a mistyped one", async () => {
    const { node, said, regain, create, policiesOf } = await open();
    const [first, second] = node.unsealKeys;
    const token = await create({ policies: ["default"] });
    expect(await policiesOf(await regain([first, first, "typo", second], { isTerminal: true, token }))).toEqual([
      "root",
    ]);
    expect(said).toEqual([
      "The set-up was interrupted, and no root token was kept. 2 shares let it continue.\n",
      "That share was given already.\n",
      "That is no share of this cluster. The shares that were given before still count.\n",
    ]);
  });

  it("fails in a pipe with too few shares, or with a wrong one", async () => {
    const { node, regain } = await open();
    await expect(regain([node.unsealKeys[0]])).rejects.toThrow("needs 2 different shares");
    await expect(regain(["typo", ...node.unsealKeys])).rejects.toThrow("not of this cluster");
  });
});

describe("revokeRootTokens", () => {
  it("ends every root token, also the caller's, and no other", async () => {
    const { node, connection, create, policiesOf } = await open();
    const tokens = [node.rootToken, await create({}), await create({}), await create({ policies: ["default"] })];
    await revokeRootTokens(connection(tokens[1]));
    expect(await Promise.all(tokens.map(policiesOf))).toEqual([undefined, undefined, undefined, ["default"]]);
  });

  it("passes over a token that has ended with its parent", async () => {
    const { node, connection, create, policiesOf } = await open();
    const own = await create({});
    for (let count = 0; count < 20; count++) await node.call("update", "auth/token/create", { body: {} });
    await revokeRootTokens(connection(own));
    expect(await Promise.all([own, node.rootToken].map(policiesOf))).toEqual([undefined, undefined]);
  });

  it("ends them all if the caller's token is the child of another", async () => {
    const { node, connection, create, policiesOf } = await open();
    const child = authOf(await node.call("update", "auth/token/create", { body: { ttl: "10m" } })).token;
    const tokens = [node.rootToken, child];
    while (tokens.length < 20) tokens.push(await create({}));
    await revokeRootTokens(connection(child));
    expect((await Promise.all(tokens.map(policiesOf))).filter(Boolean)).toEqual([]);
  });
});
