/** The state in which every run begins: users who may do everything, their tokens, some secrets, a webhook, a link and a reference. */

import { present } from "@strongroom/runtime";
import { authOf } from "@strongroom/system/testing";
import { MARKER_POLICY } from "../markers.ts";
import type { World } from "../world.ts";
import { writeApprovers } from "./approvals.ts";
import { createTeam } from "./closures.ts";
import { Deliveries } from "./deliveries.ts";
import { writeUser } from "./people.ts";
import { GENEROUS, writePolicy, writeTools } from "./policies.ts";
import { writePlain, writeSecret } from "./reads.ts";
import { writeReference } from "./references.ts";
import { loadSnapshot } from "./snapshots.ts";
import { writeLink, writeWebhook } from "./standing.ts";
import { KEYS, USERS } from "./step.ts";
import { logIn, Slots } from "./tokens.ts";

const DAY_SECONDS = 86_400;

export async function setUp(world: World): Promise<void> {
  const { home, place } = world;
  await world.part(Deliveries).outside.listen();
  await createTeam(world);
  await world.operate("update", "team/sys/namespaces/app", {});
  await world.operate("update", `${place}sys/mounts/secret`, { type: "kv-v2" });
  await world.operate("update", `${place}sys/mounts/followers`, { type: "kv-v2" });
  await world.operate("update", `${place}sys/mounts/plain`, { type: "kv" });
  await world.operate("update", `${place}sys/policies/password/marker`, { policy: MARKER_POLICY });
  await world.operate("update", `${home}sys/auth/userpass`, { type: "userpass" });
  await writeTools(world);
  await writePolicy(world, "p1", GENEROUS);
  for (const user of USERS) await writeUser(world, user, ["p1"]);
  await logIn(world, { slot: "t1", user: "ann", type: "service", ttlSeconds: DAY_SECONDS });
  await logIn(world, { slot: "t2", user: "ann", type: "batch", ttlSeconds: DAY_SECONDS });
  await logIn(world, { slot: "t3", user: "bob", type: "service", ttlSeconds: DAY_SECONDS });
  await addAdministrators(world);
  await writeApprovers(world);
  for (const key of KEYS) await writeSecret(world, key);
  await writePlain(world);
  await loadSnapshot(world);
  await writeWebhook(world, { client: "t1", key: "app/deep/key" });
  await writeLink(world, { client: "t3", link: "app", chosen: ["p1"] });
  await writeReference(world, { client: "t1", key: "app/db" });
  // The reference has taken a value, which the first step must not make look forbidden.
  await world.judge();
}

/** The operator has the root token. The stranger may do everything in a namespace beside `team/`. */
async function addAdministrators(world: World): Promise<void> {
  const policy =
    'path "*" { capabilities = ["create", "read", "update", "patch", "delete", "list", "recover", "sudo"] }';
  await world.operate("update", "sys/namespaces/other", {});
  await world.operate("update", "other/sys/policies/acl/p1", { policy });
  const { result } = await world.ask("update", "other/auth/token/create", { body: { policies: ["p1"] } });
  const stranger = authOf(present(result, "the operator creates a token"));
  const { accessor } = await world.operate("read", "auth/token/lookup-self");
  const lasting = { kind: "token", type: "service", expiresMs: Number.POSITIVE_INFINITY, isRevoked: false } as const;
  const { rootToken } = world.cluster.nodes[0];
  world
    .part(Slots)
    .tokens.set("stranger", {
      ...lasting,
      id: stranger.token,
      accessor: stranger.accessor,
      namespace: "other/",
      policies: ["p1"],
    })
    .set("operator", { ...lasting, id: rootToken, accessor: accessor as string, namespace: "", policies: ["root"] });
}
