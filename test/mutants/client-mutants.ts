/** Mutants of the decisions about access that the proxy and the import make. */

import type { Mutant } from "./mutant.ts";

const PROXY = "apps/agent/src/proxy";
const MOVE = "packages/transfer/src/move";

export const CLIENT_MUTANTS: readonly Mutant[] = [
  {
    name: "proxy-shows-token",
    breaks: "a client of the proxy learns the agent's token",
    file: `${PROXY}/api-proxy.ts`,
    find: 'if ("body" in answer) return withoutToken(answer, call);',
    replace: 'if ("body" in answer) return answer;',
    tests: ["proxy/api-proxy"],
  },
  {
    name: "proxy-serves-pages",
    breaks: "a web page uses the agent's token",
    file: `${PROXY}/api-proxy.ts`,
    find: "refuseWebPage(request.headers, listener);",
    replace: "",
    tests: ["proxy/api-proxy"],
  },
  {
    name: "cache-keeps-dead-token",
    breaks: "the cache hands out a token after its 403",
    file: `${PROXY}/api-proxy.ts`,
    find: "await this.#parts.cache?.check(call.token);",
    replace: "",
    tests: ["proxy/api-proxy"],
  },
  {
    name: "cache-answers-login",
    breaks: "an old password gets a live token",
    file: `${PROXY}/lease-cache.ts`,
    find: 'return token === "" || (owner !== "" && path.includes("/auth/token/create"));',
    replace: "return true;",
    tests: ["proxy/lease-cache"],
  },
  {
    name: "cache-serves-expired-lease",
    breaks: "the cache hands out a lease that has ended",
    file: `${PROXY}/lease-cache.ts`,
    find: " || entry.endMs - nowMs <= entry.ttlMs * LAST_SHARE",
    replace: "",
    tests: ["proxy/lease-cache"],
  },
  {
    name: "import-ignores-unread-rules",
    breaks: "a login arrives although its restrictions could not be read",
    file: `${MOVE}/guard.ts`,
    find: "if (closed !== undefined) return closed[1];",
    replace: "",
    tests: ["move/guard"],
  },
  {
    name: "import-ignores-lost-limits",
    breaks: "a policy arrives without its limit on parameters",
    file: `${MOVE}/guard.ts`,
    find: "if (limits(before).some((limit) => !limits(after).includes(limit))) return true;",
    replace: "",
    tests: ["move/guard"],
  },
  {
    name: "import-hides-gains",
    breaks: "the report omits access that a client has gained",
    file: `${MOVE}/compare-access.ts`,
    find: "if (gained.length > 0) gains.push({ ...about, capabilities: gained });",
    replace: "",
    tests: ["move/guard"],
  },
];
