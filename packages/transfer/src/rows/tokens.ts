/** Imports the service tokens, a level of their trees at a time. */

import { count, digestOf, type Ledger, type Moved, type Outcome } from "./ledger.ts";
import { bodyOf, pluginMembersOf } from "./old-tokens.ts";
import { isOfPlugin } from "./plugin-rows.ts";
import type { RowContext } from "./row-importer.ts";
import { type TokenDecision, UNSELECTED } from "./token-decisions.ts";

/** Sets the `outcome` of each token that moves. */
export async function copyTokens(
  context: RowContext,
  ledger: Ledger,
  decisions: readonly TokenDecision[],
): Promise<void> {
  const moving = decisions.filter(({ verdict }) => verdict === "moves");
  for (const decision of decisions) {
    const { token, verdict, reason } = decision;
    if (reason === UNSELECTED) ledger.keep(token.name);
    else if (verdict === "withheld") context.tally(decision.mount).gap(whatOf(decision), token.name, reason);
    else if (verdict !== "moves") context.tally(decision.mount).left(whatOf(decision), reason);
  }
  noteRootTokens(context, decisions);
  const bar = context.progress("Copying tokens", moving.length);
  const report = (decision: TokenDecision, outcome: Outcome): void => {
    decision.outcome = outcome;
    count(context.tally(decision.mount), whatOf(decision), decision.token.name, outcome);
    bar.add();
  };
  function* sendable(level: readonly TokenDecision[]): Generator<Moved & { readonly decision: TokenDecision }> {
    for (const decision of level) {
      const line = lineOf(decision);
      const above = line.parent?.outcome ?? "here";
      // A child that was made an orphan here has outlived its parent.
      if (above === "here" || (above === "ended" && ledger.has(decision.token.name)))
        yield itemOf(context, decision, line);
      else report(decision, above);
    }
  }
  for (const [, level] of [...Map.groupBy(moving, ({ depth }) => depth)].sort(([a], [b]) => a - b)) {
    const byNamespace = [...Map.groupBy(level, ({ token }) => token.store).values()].flat();
    await ledger.put(sendable(byNamespace), ({ decision }, outcome) => report(decision, outcome));
  }
  bar.end();
}

function noteRootTokens({ tally, rootTokens }: RowContext, decisions: readonly TokenDecision[]): void {
  const roots = decisions.filter(({ token, verdict }) => token.kind === "root" && verdict === "stays");
  if (rootTokens || roots[0] === undefined) return;
  tally(roots[0].mount).notes.add(`Root tokens do not move (${roots.length}). If a job uses one, add -root-tokens.`);
}

function whatOf({ token }: TokenDecision): string {
  return token.kind === "wrapping" ? "wrapped responses" : "tokens";
}

interface Line {
  /** The nearest ancestor that is meant to be here. */
  readonly parent: TokenDecision | undefined;
  /** The first end among the ancestors in between, which cannot end the token here. */
  readonly limitMs: number;
}

/** Most tokens descend from a root token, and must not depend on whether that arrives. */
function lineOf({ parent }: TokenDecision): Line {
  let [at, limitMs] = [parent, Number.POSITIVE_INFINITY];
  while (at !== undefined && (at.verdict === "stays" || (at.token.kind === "root" && typeof at.outcome === "object"))) {
    [at, limitMs] = [at.parent, Math.min(limitMs, at.token.endMs)];
  }
  return { parent: at, limitMs };
}

function itemOf(
  { copier }: RowContext,
  decision: TokenDecision,
  { parent, limitMs }: Line,
): Moved & { readonly decision: TokenDecision } {
  const { token, entity } = decision;
  const relations = { parent: parent?.token.name ?? "", entity_id: (entity && copier.found(entity)?.id) ?? "" };
  return {
    decision,
    name: token.name,
    namespace: token.store.namespace.path,
    digest: digestOf(token.digest, relations, limitMs),
    body() {
      const body = { ...bodyOf(token), ...(isOfPlugin(decision.mount) && pluginMembersOf(token)) };
      if (!Number.isFinite(limitMs)) return { ...body, ...relations };
      const longest = Math.max(1, Math.floor((limitMs - body.issue_time) / 1000));
      const limits = {
        expire_time: Math.min(token.endMs, limitMs),
        explicit_max_ttl: Math.min(body.explicit_max_ttl || longest, longest),
      };
      return { ...body, ...relations, ...limits };
    },
  };
}
