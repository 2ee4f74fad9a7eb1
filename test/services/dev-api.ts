/** A development server for a whole test file, with the complete responses of its API and its command line. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Result, run } from "@strongroom/cli/testing";
import { afterAll, beforeAll, expect } from "vitest";
import { DevServer } from "./dev-process.ts";

export interface Reply {
  readonly status: number;
  /** The first error, or "". */
  readonly error: string;
  readonly data: Readonly<Record<string, string>>;
  readonly auth: { readonly accessor: string; readonly client_token: string; readonly entity_id: string };
  readonly lease_id: string;
}

/** Create it at the top of a test file. */
export class DevApi {
  readonly home: string = mkdtempSync(join(tmpdir(), "strongroom-e2e-"));
  #server: DevServer | undefined;

  /** `environment` has further variables for the server. */
  constructor(environment: NodeJS.ProcessEnv = {}) {
    beforeAll(async () => {
      this.#server = await DevServer.start(this.home, undefined, { environment });
    }, 180_000);
    afterAll(async () => {
      await this.#server?.close();
      rmSync(this.home, { recursive: true, force: true });
    });
  }

  /** The variables of commands that run with the root token. */
  get environment(): Record<"VAULT_ADDR" | "VAULT_TOKEN", string> {
    return { VAULT_ADDR: `${this.#server?.address}`, VAULT_TOKEN: "root" };
  }

  /** `request` is for example "GET sys/mounts". */
  async send(request: string, body?: object, token = "root"): Promise<Reply> {
    const [method = "", path] = request.split(" ");
    const headers = { "X-Vault-Token": token };
    const response = await fetch(`${this.#server?.address}/v1/${path}`, {
      method,
      headers,
      ...(body && { body: JSON.stringify(body) }),
    });
    const reply = JSON.parse((await response.text()) || "{}") as Reply & { readonly errors?: readonly string[] };
    return { ...reply, status: response.status, error: reply.errors?.[0] ?? "" };
  }

  /** The request must succeed. */
  async write(path: string, body: object = {}): Promise<Reply> {
    const reply = await this.send(`POST ${path}`, body);
    expect(reply.error).toBe("");
    return reply;
  }

  /** Runs the command line without a token. */
  command(...args: readonly string[]): Promise<Result> {
    return run(args, { environment: { VAULT_ADDR: `${this.#server?.address}`, HOME: this.home } });
  }
}

/** Matches a reply with this status whose error contains `reason`. */
export function refusal(status: number, reason: string): object {
  return { status, error: expect.stringContaining(reason) };
}
