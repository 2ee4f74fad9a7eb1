/** A node in memory behind a real listener, and the console that it would serve, for a whole test file. */
import { startTestServer } from "@strongroom/api/testing";
import { VERSION } from "@strongroom/runtime";
import { nodeClock, nodeTimers } from "@strongroom/runtime/node";
import { kvFactory } from "@strongroom/secrets";
import { BACKENDS } from "@strongroom/server/testing";
import { MemoryStore } from "@strongroom/storage/testing";
import { authOf, bodyOf, PLAIN_KDF, setClusterVersion, type TestNode } from "@strongroom/system/testing";
import { afterAll, afterEach, beforeAll, expect, onTestFailed, vi } from "vitest";
import { text } from "./page.ts";
import { downloads, enterWindow, window } from "./window.ts";

/** The capabilities of each path, with spaces between them. */
type Grants = Readonly<Record<string, string>>;
type Data = Record<string, unknown>;

export class Site {
  node!: TestNode;
  #server!: Awaited<ReturnType<typeof startTestServer>>;
  #tab!: typeof import("@strongroom/console/testing/tab");
  #closeTab: (() => void) | undefined;
  #policies = 0;

  /** Call at the top of a test file. An initialized node has KV at `secret/`. */
  constructor(prepare?: () => Promise<void>, { initialize = true } = {}) {
    let leaveWindow: () => void;
    beforeAll(async () => {
      const backends = BACKENDS.filter(({ type }) => type !== kvFactory.type);
      const store = new MemoryStore({ clock: nodeClock, timers: nodeTimers });
      this.#server = await startTestServer(kvFactory, { backends, store, kdf: PLAIN_KDF, initialize: false });
      this.node = this.#server.node;
      // With the version of a test node, the cluster would count as upgraded from an old release.
      Object.assign(this.node.dependencies, { version: VERSION });
      await setClusterVersion(this.node);
      if (initialize) {
        await this.node.initialize();
        await this.write("sys/mounts/secret", { type: "kv-v2" });
      }
      await prepare?.();
      leaveWindow = enterWindow();
      // React chooses its build when it loads. That of a release is also several times faster.
      vi.stubEnv("NODE_ENV", "production");
      this.#tab = await import("@strongroom/console/testing/tab").finally(vi.unstubAllEnvs);
    });
    afterEach(async () => {
      const shown = text();
      onTestFailed(() => void process.stderr.write(`The page showed: ${shown}\n`));
      await this.#close();
      // The window prints the errors of event handlers.
      expect(window.happyDOM.virtualConsolePrinter.readAsString()).toBe("");
    });
    afterAll(async () => {
      await this.#server.close();
      leaveWindow();
    });
  }

  get address(): string {
    return `http://127.0.0.1:${this.#server.port}`;
  }

  /** Opens a page such as `secrets/secret/` in a new tab: as root, with a token, or without a login for null. */
  async open(page: string, token: string | null = this.node.rootToken): Promise<void> {
    await this.#close();
    window.happyDOM.setURL(`${this.address}/ui/${page}`);
    this.#closeTab = await this.#tab.openTab(token);
  }

  async write(path: string, body: object = {}, token = this.node.rootToken): Promise<Data> {
    return bodyOf(await this.node.call("update", path, { body, token })) as Data;
  }

  /** Returns the `data` of a response, and undefined if nothing is at the path. */
  async read(path: string, token = this.node.rootToken): Promise<Data | undefined> {
    return bodyOf(await this.node.call("read", path, { token })) as Data | undefined;
  }

  async policy(name: string, grants: Grants): Promise<void> {
    const rules = Object.entries(grants).map(
      ([path, may]) => `path "${path}" { capabilities = ${JSON.stringify(may.split(" "))} }`,
    );
    await this.write(`sys/policies/acl/${name}`, { policy: rules.join("\n") });
  }

  /** Returns a token with the default policy and these grants. */
  async token(grants: Grants, options: object = {}): Promise<string> {
    const name = `grants-${++this.#policies}`;
    await this.policy(name, grants);
    return authOf(await this.node.call("update", "auth/token/create", { body: { policies: [name], ...options } }))
      .token;
  }

  /** Creates a person with the password `NAME's` at `auth/userpass`, and logs in. */
  async person(name: string, policies: readonly string[] = []): Promise<{ id: string; token: string }> {
    if (!("userpass/" in ((await this.read("sys/auth")) ?? {}))) {
      await this.write("sys/auth/userpass", { type: "userpass", options: { password_change: "true" } });
    }
    const body = { password: `${name}'s` };
    await this.write(`auth/userpass/users/${name}`, body);
    const { token, entityId: id } = authOf(await this.node.call("update", `auth/userpass/login/${name}`, { body }));
    await this.write(`identity/entity/id/${id}`, { name, policies });
    return { id, token };
  }

  async #close(): Promise<void> {
    if (this.#closeTab === undefined) return;
    this.#closeTab();
    this.#closeTab = undefined;
    downloads.clear();
    // A dialog returns the focus in a timer that it has set by now.
    await new Promise((resolve) => setTimeout(resolve));
  }
}
