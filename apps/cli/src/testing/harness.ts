/** Runs command lines against a scripted HTTP server and a terminal in memory. */
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { Readable } from "node:stream";
import type { Terminal } from "../input/terminal.ts";
import { main } from "../main.ts";

interface SeenRequest {
  readonly method: string;
  /** Path and query. */
  readonly url: string;
  readonly headers: NodeJS.Dict<string | string[]>;
  readonly body: string;
}

export interface Result {
  readonly code: number;
  readonly out: string;
  readonly err: string;
}

export interface RunOptions {
  readonly environment?: Readonly<Record<string, string>>;
  /** Standard input. */
  readonly input?: string | Uint8Array;
  readonly inputIsTerminal?: boolean;
  readonly outputIsFile?: boolean;
  /** Input at a hidden prompt. */
  readonly typed?: string | ((question: string) => string | Promise<string>);
  /** Input at a visible prompt. Without it, standard input is no terminal. */
  readonly answer?: string | (() => string | Promise<string>);
  readonly interactive?: boolean;
  /** Gets each text for standard error while the command runs. */
  readonly onError?: (text: string) => void;
}

/** Responses by "METHOD /v1/path": a status and a body, which is sent as JSON unless it is text or bytes. `code` is that of an error. */
export type Routes = Readonly<
  Record<string, readonly [status: number, body?: unknown, contentType?: string, code?: string]>
>;

export interface Harness {
  readonly address: string;
  readonly seen: SeenRequest[];
  routes: Routes;
  run(args: readonly string[], options?: RunOptions): Promise<Result>;
  close(): Promise<void>;
}

export async function startHarness(routes: Routes = {}): Promise<Harness> {
  const seen: SeenRequest[] = [];
  const server = createServer((request, response) => {
    const chunks: Buffer[] = [];
    request.on("data", (chunk: Buffer) => chunks.push(chunk));
    request.on("end", () => {
      const { method = "", url = "", headers } = request;
      seen.push({ method, url, headers, body: Buffer.concat(chunks).toString() });
      const [status, body, contentType = "application/json", code] = harness.routes[
        `${method} ${url.split("?")[0]}`
      ] ?? [404, { errors: [] }];
      response.writeHead(status, { "Content-Type": contentType, ...(code && { "Strongroom-Code": code }) });
      const asItIs = body === undefined || typeof body === "string" || body instanceof Uint8Array;
      response.end(asItIs ? body : JSON.stringify(body));
    });
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const address = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const harness: Harness = {
    address,
    seen,
    routes,
    run: (args, options = {}) =>
      run(args, { ...options, environment: { VAULT_ADDR: address, VAULT_TOKEN: "hvs.test", ...options.environment } }),
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve());
        server.closeAllConnections();
      }),
  };
  return harness;
}

/** Runs one command line in an environment that contains only the given options. */
export async function run(args: readonly string[], options: RunOptions = {}): Promise<Result> {
  const printed = { out: "", err: "" };
  const terminal: Terminal = {
    out: (text) => {
      printed.out += text;
    },
    outBytes: async (bytes) => {
      printed.out += Buffer.from(bytes).toString("latin1");
    },
    error: (text) => {
      printed.err += text;
      options.onError?.(text);
    },
    interactive: options.interactive ?? false,
    ...(options.answer !== undefined && {
      ask: async (question) => {
        printed.err += question;
        return typeof options.answer === "function" ? await options.answer() : (options.answer ?? "");
      },
    }),
    inputIsTerminal: options.inputIsTerminal ?? false,
    outputIsFile: options.outputIsFile ?? false,
    inputBytes: () => Readable.from([Buffer.from(options.input ?? "")]),
    readInput: async () => Buffer.from(options.input ?? ""),
    promptHidden: async (question) => {
      printed.err += question;
      return typeof options.typed === "function" ? options.typed(question) : (options.typed ?? "");
    },
  };
  const environment = { HOME: "/nonexistent", ...options.environment };
  const code = await main(args, { terminal, environment });
  return { code, ...printed };
}
