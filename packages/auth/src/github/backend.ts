/** The github auth method: members of an organization log in with a token of GitHub. */
import { type Backend, type BackendFactory, defineBackend } from "@strongroom/logical";
import { mappedRoleHooks } from "../common/mappings.ts";
import { Github } from "./github.ts";
import { pathConfig } from "./path-config.ts";
import { pathLogin, renewalHooks } from "./path-login.ts";
import { mapPaths } from "./path-map.ts";
import { CONFIG, memberSettings, TEAMS, USERS } from "./rows.ts";

export const githubFactory: BackendFactory = { type: "github", category: "auth", create };

function create(): Backend {
  const github = new Github();
  return defineBackend({
    type: "github",
    title: "GitHub",
    users: "external",
    help: 'The "github" method lets the members of an organization log in with a token of GitHub.',
    paths: [pathConfig(github), ...mapPaths("team", TEAMS), ...mapPaths("user", USERS), pathLogin(github)],
    missing: [
      {
        paths: ["map/teams", "map/users"],
        only: ["read"],
        feature: "the read of all mappings",
        instead: "List the path.",
      },
    ],
    ...renewalHooks(github),
    ...mappedRoleHooks({
      users: USERS,
      groups: TEAMS,
      config: {
        path: CONFIG.path,
        read(storage) {
          const config = CONFIG.read(storage);
          return config && { token: memberSettings(storage, config) };
        },
      },
    }),
    aliasCase: () => "ignored",
  });
}
