/** A recipe asks a few questions, turns the answers into writes, and tests the result. */
import type { ReactNode } from "react";
import { commandLine } from "../../api/command-line.ts";
import { currentNamespace } from "../../api/location.ts";

export type Answers<Name extends string = string> = Readonly<Record<Name, string>>;

export interface Question<Name extends string = string> {
  readonly name: Name;
  readonly label: string;
  readonly hint?: string;
  readonly placeholder?: string;
  /** One line of text by default. The answer to `policies` has their names between commas. */
  readonly kind?: "secret" | "lines" | "secret-lines" | "policies";
  /** The text of each possible answer. */
  readonly options?: Readonly<Record<string, string>>;
  readonly format?: Format;
  readonly isOptional?: boolean;
  /** Puts the question under "More options". */
  readonly isFolded?: boolean;
}

interface Format {
  /** The attribute `pattern` of the input. */
  readonly pattern: string;
  readonly title: string;
}

/** One segment of an API path. With a slash, a name could lead to another endpoint. */
export const NAME: Format = {
  pattern: String.raw`\w[\w.\-]*`,
  title: "Letters, digits, dots, hyphens and underscores",
};

export const PATH: Format = {
  pattern: String.raw`\w[\w.\-]*(/\w[\w.\-]*)*`,
  title: "Names of letters, digits, dots, hyphens and underscores, with slashes between them",
};

/** Marks an optional question under "More options". */
export const MORE = { isOptional: true, isFolded: true };

/** Asks for the authority that has signed the certificate of a server, such as "database". */
export function caQuestion(server: string): Question<"ca"> {
  const hint = `In PEM, if no public authority has signed the ${server}'s certificate.`;
  return { name: "ca", label: "CA certificate", hint, kind: "lines", ...MORE };
}

export type Body = Readonly<Record<string, string | boolean | Answers>>;

/** One write. */
export interface Step {
  readonly title: string;
  readonly path: string;
  /** Empty texts are not sent. */
  readonly body: Body;
  /** The fields that no command may show. */
  readonly secrets?: Answers;
  /** The fields whose values are read from other objects. */
  readonly lookups?: Readonly<Record<string, { readonly path: string; readonly field: string }>>;
  /** Replaces the command `write`. */
  readonly command?: string;
  readonly needsSudo?: boolean;
  /** Says what is there before the first write. By default an object that can be read is taken. */
  readonly find?: () => Promise<Finding>;
  /** The fields that a second write cannot change. To correct one, the object is deleted first. */
  readonly fixed?: readonly string[];
  /** True if a second write would create a second object. */
  readonly isOnce?: boolean;
}

/** `usable` needs no write. `taken` says what is in the way, and what to do. */
export type Finding = "absent" | "usable" | { readonly taken: string };

export interface Test {
  readonly title: string;
  readonly commands: readonly string[];
  /** Throws an `Error` for the user if the result does not work. */
  readonly run: (tools: Tools) => Promise<Outcome>;
}

interface Tools {
  /** Aborts when the user stops the run or leaves the page. */
  readonly signal: AbortSignal;
  /** Shows something below the running step. */
  readonly show: (content: ReactNode) => void;
}

export interface Outcome {
  readonly summary: string;
  /** What may still be wrong. The answers can then be changed. */
  readonly doubt?: string | undefined;
  readonly content: ReactNode;
}

export interface Situation {
  /** The API path of the mount to begin with, with its final slash. */
  readonly mount: string;
  readonly mounts: readonly string[];
  /** The policies of the token. */
  readonly held: readonly string[];
  /** True if the token may create external groups with their aliases. */
  readonly mayMapGroups: boolean;
}

export interface Recipe<Name extends string = string> {
  readonly lead: string;
  initial(situation: Situation): Answers<Name>;
  /** A question may depend on the answers before it. `false` stands for one that does not apply. */
  questions(answers: Answers<Name>, situation: Situation): readonly (Question<Name> | false)[];
  /** Returns what the user must know or do beforehand. */
  preface?(answers: Answers<Name>): ReactNode;
  steps(answers: Answers<Name>): readonly Step[];
  test(answers: Answers<Name>): Test;
}

/** Returns a command for the page's namespace. */
export function shell(...words: readonly string[]): string {
  return commandLine(words, currentNamespace());
}

const POLL_MS = 400;

/** Calls `look` until it returns something. Throws if the signal aborts. */
export async function until<T>(signal: AbortSignal, look: () => Promise<T | undefined>): Promise<T> {
  for (;;) {
    signal.throwIfAborted();
    const found = await look();
    if (found !== undefined) return found;
    await new Promise((resolve) => setTimeout(resolve, POLL_MS));
  }
}
