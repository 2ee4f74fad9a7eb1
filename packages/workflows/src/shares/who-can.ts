/** Asks `sys/policies/who-can` about several operations on the paths below some prefixes. */
import type { Verdict } from "@strongroom/runtime/verdict";
import { type Api, orDenied, write } from "../api.ts";
import type { Holder } from "../responses.ts";
import type { HolderBody } from "./share.ts";

/** An entity, a group, a token or a login role, as `who-can` lists it. */
export interface Found extends Omit<Holder, "rules"> {
  readonly rules: readonly Rule[];
  /** Set if a part of its access needs an approval, and another part does not. */
  readonly partly_gated?: true;
  readonly writes: boolean;
}

export interface Rule {
  readonly policy: string;
  readonly from: string;
  readonly share?: Omit<HolderBody, "state">;
}

type Question = readonly [prefix: string, operation: string];

interface Reply {
  readonly holders: readonly Found[];
  readonly verdict: Verdict;
  readonly warnings: readonly string[];
}

interface ReplyBody extends Pick<Reply, "verdict"> {
  readonly holders: readonly (Omit<Found, "writes"> & { readonly question?: number })[];
}

/** Returns one reply, or one for each question. Returns undefined if the token may not ask. */
export async function whoCan(
  api: Api,
  questions: readonly Question[],
  options: object,
): Promise<readonly Reply[] | undefined> {
  const together = await ask(api, questions, options);
  if (together !== undefined) return [together];
  // A policy with `allowed_parameters` may refuse further questions.
  const replies: Reply[] = [];
  for (const question of questions) {
    const reply = await ask(api, [question], options);
    if (reply === undefined) return undefined;
    replies.push(reply);
  }
  return replies;
}

async function ask(api: Api, questions: readonly Question[], options: object): Promise<Reply | undefined> {
  const [first, ...others] = questions.map(([prefix, operation]) => ({ path: `${prefix}*`, operation }));
  const further = others.length > 0 && { further: others.map(({ operation, path }) => `${operation} ${path}`) };
  const body = { ...first, ...further, ...options };
  const reply = await write<ReplyBody>(api, "sys/policies/who-can", body).catch(orDenied);
  if (reply?.data === undefined) return undefined;
  const { holders, verdict } = reply.data;
  return {
    holders: holders.map(({ question = 0, ...holder }) => ({ ...holder, writes: questions[question]?.[1] !== "read" })),
    verdict,
    warnings: reply.warnings ?? [],
  };
}
