/** Finds long-lived tokens that are about to expire, and tokens that never do. */
import { KEY_KIND, makeKey, prefixRange } from "@strongroom/storage";
import type { Namespace } from "../common/namespace.ts";
import type { NamespaceStore } from "../namespaces/namespace-store.ts";
import type { TokenStore } from "../token/token-store.ts";
import { MOST_ROWS, pathTo, type Source, visitRows } from "./entry.ts";

/** A program that holds a token with a shorter TTL renews it or logs in by itself. */
const LONG_LIVED_S = 7 * 86_400;
const TOKENS = prefixRange(makeKey(KEY_KIND.token));

/** An accessor can revoke its token, so only a token that may list the accessors of a namespace sees them. */
export function tokenSource(tokens: TokenStore, namespaces: NamespaceStore): Source {
  return {
    kinds: ["token", "permanent_token"],
    countEveryMs: 60_000,
    async search(survey) {
      const { tx, namespace, viewer, nowMs, untilMs } = survey;
      const tree = namespaces.tree(tx, "read");
      const visible = new Map<Namespace | undefined, string>();
      for (const each of [namespace, ...tree.descendants(namespace)]) {
        const prefix = pathTo(survey, each);
        if (prefix !== undefined && viewer.may("list", `${prefix}auth/token/accessors/`)) visible.set(each, prefix);
      }
      if (visible.size === 0) return;
      const isComplete = await visitRows(tx, TOKENS, ({ key, row }) => {
        const token = tokens.openUncached(key, row);
        const { accessor, expireTimeMs, ttlSeconds, displayName, policies } = token;
        const prefix = visible.get(tree.ownerOf(token));
        if (prefix === undefined || token.closing) return;
        const detail = `${prefix}${displayName}, policies: ${policies.join(", ")}`;
        if (expireTimeMs === 0) survey.add({ kind: "permanent_token", name: accessor, timeMs: undefined, detail });
        if (ttlSeconds < LONG_LIVED_S) return;
        const timeMs = tokens.endOf(tx, token);
        const cause = timeMs < expireTimeMs ? "; ends with its creator's token or timed access" : "";
        if (timeMs > nowMs && timeMs <= untilMs)
          survey.add({ kind: "token", name: accessor, timeMs, detail: detail + cause });
      });
      if (!isComplete) survey.warn(`Only ${MOST_ROWS} tokens were examined; others are missing.`);
    },
  };
}
