/** Compares a service account and its instance, as Google reports them now, with the bounds of a role. */

import { checkChoice, refused } from "@strongroom/logical";
import { objectOf, objectsOf, textOf } from "@strongroom/network/provider";
import { type Admitted, type Attempt, checkBound } from "../common/workload-login.ts";
import { type Google, NO_ACCOUNT } from "./google.ts";
import type { Instance, Subject } from "./identify.ts";
import { type GcpConfig, type GcpRole, IDENTITY_FIELDS, labelOf, regionOf } from "./rows.ts";

type GcpAttempt = Attempt<GcpConfig, GcpRole>;

const RUNNING: readonly string[] = ["PROVISIONING", "STAGING", "RUNNING"];

export async function admit(google: Google, attempt: GcpAttempt, subject: Subject): Promise<Admitted> {
  const { config, role, roleName, signal } = attempt;
  const instance = role.type === "gce" ? subject.instance : undefined;
  if (instance === null) throw refused("a role of type gce admits only instances");
  if (role.type === "iam" && subject.instance !== null && !role.allow_gce_inference)
    throw refused("the role does not accept the token of an instance: allow_gce_inference is false");
  const account = await google.account(subject.account, signal);
  const [email, id] = [textOf(account["email"]), textOf(account["uniqueId"])];
  if (id !== subject.account || account["disabled"] === true) throw refused(NO_ACCOUNT);
  checkBound(role.bound_service_accounts, [email, id, "*"], "service account");
  const project = instance?.project_id ?? textOf(account["projectId"]);
  checkBound(role.bound_projects, [project], "project");
  if (instance !== undefined) await checkInstance(google, attempt, instance, email);
  const facts = {
    ...instance,
    project_id: project,
    role: roleName,
    service_account_id: id,
    service_account_email: email,
  };
  const alias = instance ? "gce_alias" : "iam_alias";
  checkChoice(config, alias, IDENTITY_FIELDS[alias].choices);
  const recorded = instance ? config.gce_metadata : config.iam_metadata;
  const ownAlias = instance ? `gce-${instance.instance_id}` : id;
  return {
    displayName: instance?.instance_name ?? email,
    aliasName: config[alias] === "role_id" ? role.role_id : ownAlias,
    groupAliases: role.add_group_aliases ? await google.ancestors(project, signal) : [],
    facts: new Map(Object.entries(facts).filter(([name]) => recorded.includes(name))),
  };
}

async function checkInstance(
  google: Google,
  { role, signal }: GcpAttempt,
  claimed: Instance,
  email: string,
): Promise<void> {
  const { project_id: project, zone, instance_name: name } = claimed;
  const region = regionOf(zone);
  checkBound(role.bound_zones, [zone], "bound_zones: zone");
  checkBound(role.bound_regions, [region], "bound_regions: region");
  const found = await google.instance([project, "zones", zone, "instances", name], signal);
  // Another instance may have taken over the name.
  if (found?.["id"] !== claimed.instance_id || !RUNNING.includes(textOf(found["status"])))
    throw refused("the instance does not exist or is not running");
  if (!objectsOf(found["serviceAccounts"]).some((account) => account["email"] === email))
    throw refused("the instance no longer runs as the service account");
  const labels = objectOf(found["labels"]);
  if (!role.bound_labels.map(labelOf).every(([key, value]) => labels[key] === value))
    throw refused("the instance lacks a label of the role");
  if (role.bound_instance_groups.length === 0) return;
  const places = [
    ["zones", zone],
    ["regions", region],
  ];
  for (const group of role.bound_instance_groups) {
    for (const place of places) {
      const members = await google.groupMembers([project, ...place, "instanceGroups", group], signal);
      if (members.some((link) => link.endsWith(`/zones/${zone}/instances/${name}`))) return;
    }
  }
  throw refused("the instance is in no instance group of the role's bound_instance_groups");
}
