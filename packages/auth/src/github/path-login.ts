/** `login`: exchanges the GitHub token of a member for a token. A renewal repeats the login. */
import {
  type Backend,
  boundedWait,
  invalid,
  NEEDS_PREPARE,
  OUTSIDE_LIMIT_MS,
  type PathDefinition,
  type PrepareContext,
  type RequestContext,
  type TokenGrant,
} from "@strongroom/logical";
import { isStale } from "../common/config-row.ts";
import { groupAliasesOf } from "../common/external-names.ts";
import { loginPath } from "../common/login-path.ts";
import { readMappings } from "../common/mappings.ts";
import { grantOf, loginSettings, withSamePolicies } from "../common/token-settings.ts";
import type { Github, Member } from "./github.ts";
import { CONFIG, type GithubConfig, memberSettings, TEAMS, USERS } from "./rows.ts";

interface Prepared {
  readonly config: GithubConfig;
  readonly token: string;
  readonly member: Member;
}

export function pathLogin(github: Github): PathDefinition {
  return loginPath({
    fields: {
      token: { type: "string", secret: true, description: "A personal access token with the scope read:org." },
    },
    longestMs: OUTSIDE_LIMIT_MS,
    prepare: (context, _request, fields) => verify(github, context, fields.get("token") ?? ""),
    handler: (context, { remoteAddress }) =>
      isStale(CONFIG, context) ? NEEDS_PREPARE : { kind: "auth", grant: grantFor(context, remoteAddress) },
    synopsis: "Log in with a token of GitHub.",
    description: "The GitHub token is stored with the lease, because each renewal checks it again.",
  });
}

export function renewalHooks(github: Github): Pick<Backend, "importedLogin" | "prepareRenewal" | "renewLogin"> {
  return {
    importedLogin: (_storage, { data }) => ({
      internal: data.text("token") ? { token: data.text("token") } : undefined,
    }),
    prepareRenewal: (context, { internal }) => verify(github, context, internal["token"] as string),
    renewLogin: (context, login) =>
      isStale(CONFIG, context) ? NEEDS_PREPARE : withSamePolicies(login, grantFor(context)),
  };
}

async function verify(github: Github, { storage, signal }: PrepareContext, token: string): Promise<Prepared> {
  if (!/^[!-~]+$/.test(token))
    throw invalid(token === "" ? "missing token" : "token has a blank or an invalid character");
  const config = CONFIG.require(storage);
  return { config, token, member: await github.member(config, token, boundedWait(signal).signal) };
}

function grantFor({ storage, prepared }: RequestContext, remoteAddress?: string): TokenGrant {
  const { config, token, member } = prepared as Prepared;
  const { login, teams } = member;
  const mappings = [...readMappings(storage, TEAMS, teams), ...readMappings(storage, USERS, [login])];
  const policies = mappings.flatMap((mapping) => mapping.policies);
  return grantOf(loginSettings(memberSettings(storage, config), policies, remoteAddress), {
    displayName: login,
    aliasName: login,
    groupAliases: groupAliasesOf(teams),
    metadata: new Map(Object.entries({ username: login, org: config.organization })),
    internal: { token },
  });
}
