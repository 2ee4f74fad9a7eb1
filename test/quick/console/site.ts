import { serveNode, type TestServer } from "@strongroom/api/testing";
import { BACKENDS } from "@strongroom/server/testing";
import { type Grants, MemoryCluster } from "@strongroom/system/testing";
import { afterAll, afterEach, beforeAll, expect, onTestFailed, vi } from "vitest";
import { text } from "./page.ts";
import { downloads, enterWindow, window } from "./window.ts";

export class Site extends MemoryCluster {
  #server!: TestServer;
  #tab!: typeof import("@strongroom/console/testing/tab");
  #closeTab: (() => void) | undefined;
  #policies = 0;

  /** Call at the top of a test file. An initialized node has KV at `secret/`. */
  constructor(prepare?: () => Promise<void>, { initialize = true } = {}) {
    super({ backends: BACKENDS, background: true, realTime: true });
    let leaveWindow: () => void;
    beforeAll(async () => {
      this.#server = await serveNode(this.node);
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

  /** Returns a token with the default policy and these grants. */
  async tokenWith(grants: Grants, settings: object = {}): Promise<string> {
    const name = `grants-${++this.#policies}`;
    await this.policy(name, grants);
    return (await this.createToken({ policies: [name], ...settings })).token;
  }

  /** As in the console's own set-up, the policies are the entity's, and the password `NAME's` can be changed. */
  override async person(name: string, policies: readonly string[] = []): Promise<{ id: string; token: string }> {
    if (!("userpass/" in (await this.read("sys/auth")))) {
      await this.write("sys/auth/userpass", { type: "userpass", options: { password_change: "true" } });
    }
    const person = await super.person(name, [], `${name}'s`);
    await this.write(`identity/entity/id/${person.id}`, { policies });
    return person;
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
