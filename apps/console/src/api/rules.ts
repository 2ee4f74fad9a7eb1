/** What the token may do in the page's namespace, known without a request for each path. */
import { useMemo } from "react";
import { useSession } from "../session/store.ts";
import { useNamespace } from "./location.ts";
import { queries, useLoad } from "./queries.ts";
import { orElse, read } from "./request.ts";
import { type ResultantAcl, RuleSet } from "./rule-set.ts";

export interface Rules extends Pick<RuleSet, "may" | "maySome" | "mayBelow" | "namesBelow" | "pathsBelow"> {
  /** False until the node has answered. Meanwhile nothing is allowed. */
  readonly isKnown: boolean;
  /** True if the token may not read its rules. It is then offered everything, and the node decides. */
  readonly isBlind: boolean;
  /** The rules as the node has sent them, with paths that begin at the token's namespace. */
  readonly acl: ResultantAcl;
}

export const RULES_PATH = "sys/internal/ui/resultant-acl";

const NOTHING: ResultantAcl = { root: false, exact_paths: {}, glob_paths: {} };
const EVERYTHING: ResultantAcl = { ...NOTHING, root: true };

/** Paths are relative to the namespace `inside`, by default that of the page. */
export function useRules(inside?: string): Rules {
  const home = useSession()?.namespace;
  const ofPage = useNamespace();
  const namespace = inside ?? ofPage;
  const load = (signal: AbortSignal) =>
    orElse(read<ResultantAcl>(RULES_PATH, { namespace: home ?? "", signal }), [403], null);
  const { data, errorUpdateCount } = useLoad(["rules"], load, { enabled: home !== undefined });
  const isBlind = data === null || (data === undefined && errorUpdateCount > 0);
  return useMemo(() => {
    // Rules begin at the token's namespace, and grant nothing outside it.
    const [from, to] = [home ? `${home}/` : "", namespace ? `${namespace}/` : ""];
    const acl = isBlind ? EVERYTHING : to.startsWith(from) ? (data ?? NOTHING) : NOTHING;
    const { may, maySome, mayBelow, namesBelow, pathsBelow } = new RuleSet(acl, to.slice(from.length));
    return { isKnown: isBlind || data !== undefined, isBlind, acl, may, maySome, mayBelow, namesBelow, pathsBelow };
  }, [data, isBlind, home, namespace]);
}

/** Reads the token's rules and mounts again if they are older than `ageMs`. A policy or a membership may have changed. */
export function refreshRules(ageMs = 0): void {
  void queries.invalidateQueries({
    predicate: ({ queryKey: [kind], state }) =>
      (kind === "rules" || kind === "mounts") && state.dataUpdatedAt > 0 && Date.now() - state.dataUpdatedAt >= ageMs,
  });
}
