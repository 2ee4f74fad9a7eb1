/** The answers that a release's data must give, as requests with their responses. They are JSON, so that they can be frozen. */
import { ok, partialDeepStrictEqual } from "node:assert";
import type { ApiRequest, ServerApi } from "@strongroom/cli";
import { eventually } from "@strongroom/runtime/testing";

export interface Request {
  /** Includes the namespace and the query. */
  readonly path: string;
  /** Default: POST with a body, and otherwise GET. */
  readonly method?: ApiRequest["method"];
  readonly body?: object | undefined;
  /** Default: the root token. */
  readonly token?: string | undefined;
}

/** Where a cluster got its data: it has kept its directories, or it was restored. */
export type Source = "directory" | "backup";

interface Conditions {
  /** The leader brings this about in the background, so the check repeats until it holds. */
  readonly waits?: true;
  /** Default: the answer holds for both sources. */
  readonly only?: Source;
}

export interface RequestAnswer extends Request, Conditions {
  /** Default: any success. */
  readonly status?: number;
  readonly subcode?: string;
  /** A part of the response's JSON. Later releases may add members. */
  readonly returns?: object;
  /** A part of the response's text. */
  readonly mentions?: string;
}

/** A command line that must succeed as root. */
interface CommandAnswer extends Conditions {
  readonly command: string;
  /** Default: the root namespace. */
  readonly namespace?: string;
}

export type Answer = RequestAnswer | CommandAnswer;

export interface Answers {
  /** These hold however often they are asked, also in the release that wrote the data. */
  readonly lasting: Answer[];
  /** These follow in the current release, and use data up: they unwrap, approve, revoke and unseal. */
  readonly once: Answer[];
  /** These follow after a restart 25 hours later, when rows have expired and jobs have become due. */
  readonly nextDay: Answer[];
}

export interface Server {
  readonly source: Source;
  /** Returns the client, with the root token, for the next request. */
  api(): ServerApi;
  /** Throws unless the command succeeds. */
  command(words: readonly string[], namespace: string): Promise<unknown>;
}

const WAIT = { timeoutMs: 30_000 };

/** Asks in order, and throws at the first wrong answer. */
export async function checkAnswers(server: Server, answers: readonly Answer[]): Promise<void> {
  for (const answer of answers) {
    if (answer.only !== undefined && answer.only !== server.source) continue;
    const check = () =>
      "command" in answer
        ? server.command(wordsOf(answer.command), answer.namespace ?? "")
        : checkRequest(server.api(), answer);
    try {
      await (answer.waits ? eventually(check, WAIT) : check());
    } catch (cause) {
      throw new Error(`wrong answer to ${"command" in answer ? answer.command : answer.path}`, { cause });
    }
  }
}

/** Release 0.7.0 let root end a protection without a reason. */
function wordsOf(command: string): string[] {
  return command.replace(/^kv unprotect (?!-emergency)/, "kv unprotect -emergency=upgraded ").split(" ");
}

export function apiRequest({ path, body, token, method = body === undefined ? "GET" : "POST" }: Request): ApiRequest {
  const [name = "", query] = path.split("?");
  return {
    method,
    path: name,
    query: Object.fromEntries(new URLSearchParams(query)),
    ...(body !== undefined && { body: JSON.stringify(body) }),
    ...(token !== undefined && { token }),
  };
}

async function checkRequest(api: ServerApi, answer: RequestAnswer): Promise<void> {
  const { status, text, refusal } = await api.send(apiRequest(answer));
  const got = `got ${status} ${text}`;
  ok(answer.status === undefined ? status < 300 : status === answer.status, got);
  if (answer.subcode !== undefined) ok(refusal?.subcode === answer.subcode, got);
  if (answer.mentions !== undefined) ok(text.includes(answer.mentions), got);
  if (answer.returns !== undefined) partialDeepStrictEqual(JSON.parse(text), answer.returns);
}
