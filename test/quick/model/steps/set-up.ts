/**
 * The state in which a run begins: users who may do nearly everything, their tokens and some secrets. If the run has steps
 * for them, there is also a snapshot, a webhook, a link and a reference. In a run about timed access, only members may
 * hand access on. A run about gates begins with one that no client has yet. In one about sharing, users begin with little.
 */

import { present } from "@strongroom/runtime";
import { authOf } from "@strongroom/system/testing";
import { MARKER_POLICY } from "../markers.ts";
import { Lasting } from "../oracles/lasting.ts";
import type { World } from "../world.ts";
import { APPROVAL_STEPS, nameApprovers } from "./approvals.ts";
import { createTeam } from "./closures.ts";
import { Deliveries } from "./deliveries.ts";
import { MEMBERSHIP_STEPS, writeOnCall } from "./memberships.ts";
import type { Mix } from "./mix.ts";
import { writeUser } from "./people.ts";
import { GENEROUS, writePolicy } from "./policies.ts";
import { writeTools } from "./powers.ts";
import { writePlain, writeSecret } from "./reads.ts";
import { REFERENCE_STEPS, writeReference } from "./references.ts";
import { SHARING_STEPS } from "./sharing.ts";
import { loadSnapshot, SNAPSHOT_STEPS } from "./snapshots.ts";
import { LINK_STEPS, WEBHOOK_STEPS, writeLink, writeWebhook } from "./standing.ts";
import { KEYS, USERS } from "./step.ts";
import { logIn, Slots } from "./tokens.ts";

const DAY_SECONDS = 86_400;

export async function setUp(world: World, { theme, groups }: Mix): Promise<void> {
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
  await nameApprovers(world, USERS);
  await writeOnCall(world);
  for (const key of KEYS) await writeSecret(world, key);
  await writePlain(world);
  if (groups.includes(SNAPSHOT_STEPS)) await loadSnapshot(world);
  if (groups.includes(WEBHOOK_STEPS)) await writeWebhook(world, { client: "t1", key: "app/deep/key" });
  if (groups.includes(LINK_STEPS)) await writeLink(world, { client: "t3", link: "app", chosen: ["p1"] });
  if (groups.includes(REFERENCE_STEPS))
    await writeReference(world, { client: "t1", follower: "app", source: "app/db" });
  world.part(Lasting);
  // The reference has taken a value, which the first step must not make look forbidden.
  await world.judge();
  if (theme.includes(MEMBERSHIP_STEPS)) await writeTools(world, []);
  if (theme.includes(SHARING_STEPS)) await writePolicy(world, "p1", { "plain/*": "all", "secret/data/misc/*": "deny" });
  if (theme.includes(APPROVAL_STEPS)) await writePolicy(world, "p2", { ...GENEROUS, "secret/data/*": "gated" });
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
  const lasting = {
    kind: "token",
    type: "service",
    expiresMs: Number.POSITIVE_INFINITY,
    isRevoked: false,
    issuer: "an operator",
    bounds: [],
  } as const;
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
