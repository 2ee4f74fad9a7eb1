/** The gcp auth method: service accounts and instances of Google Cloud log in with a signed JWT. */
import { googleRootRotation } from "@strongroom/cloud/engines";
import { PerMount } from "@strongroom/cloud/providers";
import { type Backend, type BackendFactory, defineBackend, scheduledRoot } from "@strongroom/logical";
import { WORKLOAD_FIELDS, workloadLogin } from "../common/workload-login.ts";
import { admit } from "./admit.ts";
import { Google } from "./google.ts";
import { identify, movedSubject, type Subject } from "./identify.ts";
import { pathConfig } from "./path-config.ts";
import { rolePaths } from "./path-role.ts";
import { CONFIG, configOf, type GcpConfig, ROLES } from "./rows.ts";

export const gcpAuthFactory: BackendFactory = { type: "gcp", category: "auth", create };

function create(): Backend {
  const google = new PerMount((config: GcpConfig, mount) => new Google(config, mount));
  const login = workloadLogin({
    cloud: "Google Cloud",
    fields: WORKLOAD_FIELDS,
    roles: ROLES,
    configOf,
    identify: (attempt, fields) => identify(google.of(attempt.config, attempt.mount), attempt, fields.get("jwt") ?? ""),
    admit: (attempt, subject: Subject) => admit(google.of(attempt.config, attempt.mount), attempt, subject),
    movedSubject,
  });
  const rotation = googleRootRotation(CONFIG);
  const root = scheduledRoot(pathConfig, rotation);
  return defineBackend({
    type: "gcp",
    title: "Google Cloud",
    help: 'The "gcp" method lets service accounts and instances of Google Cloud log in.',
    jobs: [rotation.job, root.job],
    paths: [...root.paths, ...rolePaths, login.path],
    ...login.hooks,
    release: () => google.clear(),
  });
}
