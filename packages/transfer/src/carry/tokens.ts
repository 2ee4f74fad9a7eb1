/** Carries the service tokens, a level of their trees at a time. */
import type { CarryContext } from "./carrier.ts";
import { count, digestOf, type Ledger, type Moved, type Outcome } from "./ledger.ts";
import { bodyOf } from "./old-tokens.ts";
import { type Fate, UNSELECTED } from "./token-fates.ts";

/** `refusals` says by the source's ID of an entity why its groups are not here. Sets the `outcome` of each token that moves. */
export async function carryTokens(
  context: CarryContext,
  ledger: Ledger,
  { fates, refusals }: { readonly fates: readonly Fate[]; readonly refusals: ReadonlyMap<string | undefined, string> },
): Promise<void> {
  const moving = fates.filter(({ verdict }) => verdict === "moves");
  for (const fate of fates) {
    const { token, verdict, reason } = fate;
    if (reason === UNSELECTED) ledger.keep(token.name);
    else if (verdict === "withheld") context.tally(fate.mount).gap(whatOf(fate), token.name, reason);
    else if (verdict !== "moves") context.tally(fate.mount).left(whatOf(fate), reason);
  }
  const bar = context.progress("Copying tokens", moving.length);
  const report = (fate: Fate, outcome: Outcome): void => {
    fate.outcome = outcome;
    count(context.tally(fate.mount), whatOf(fate), fate.token.name, outcome);
    bar.add();
  };
  function* sendable(level: readonly Fate[]): Generator<Moved & { readonly fate: Fate }> {
    for (const fate of level) {
      const line = lineOf(fate);
      const above = line.parent?.outcome ?? "here";
      const refusal = refusals.get(fate.entity?.id);
      if (refusal !== undefined) report(fate, { refusal });
      // A child that was made an orphan here has outlived its parent.
      else if (above === "here" || (above === "ended" && ledger.has(fate.token.name)))
        yield itemOf(context, fate, line);
      else report(fate, above);
    }
  }
  for (const [, level] of [...Map.groupBy(moving, ({ depth }) => depth)].sort(([a], [b]) => a - b)) {
    const byNamespace = [...Map.groupBy(level, ({ token }) => token.store).values()].flat();
    await ledger.put(sendable(byNamespace), ({ fate }, outcome) => report(fate, outcome));
  }
  bar.end();
}

function whatOf({ token }: Fate): string {
  return token.kind === "wrapping" ? "wrapped responses" : "tokens";
}

interface Line {
  /** The nearest ancestor that is meant to be here. */
  readonly parent: Fate | undefined;
  /** The first end among the ancestors in between, which cannot end the token here. */
  readonly limitMs: number;
}

/** Most tokens descend from a root token, and must not depend on whether that arrives. */
function lineOf({ parent }: Fate): Line {
  let [at, limitMs] = [parent, Number.POSITIVE_INFINITY];
  while (at !== undefined && (at.verdict === "stays" || (at.token.kind === "root" && typeof at.outcome === "object"))) {
    [at, limitMs] = [at.parent, Math.min(limitMs, at.token.endMs)];
  }
  return { parent: at, limitMs };
}

function itemOf({ copier }: CarryContext, fate: Fate, { parent, limitMs }: Line): Moved & { readonly fate: Fate } {
  const { token, entity } = fate;
  const relations = { parent: parent?.token.name ?? "", entity_id: (entity && copier.found(entity)?.id) ?? "" };
  return {
    fate,
    name: token.name,
    namespace: token.store.namespace.path,
    digest: digestOf(token.digest, relations, limitMs),
    body() {
      const body = bodyOf(token);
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
