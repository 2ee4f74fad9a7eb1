/** The warnings about a policy that restricts something, and grants another way to it. Other policies are not looked at. */
import { namespaceOf } from "@strongroom/core/common";
import { isAuthMount } from "@strongroom/core/mounts";
import type { Operation } from "@strongroom/logical";
import { type CompiledAcl, compileAcl, NO_IDENTITY, type Policy } from "@strongroom/policy";
import { locatePath } from "../access/policy-body.ts";
import { type EffectSearch, sharedRequests } from "../access/shared-effects.ts";

const MAX_WARNINGS = 10;
const MAX_REQUESTS = 2000;
const INCOMPLETE = "the policy has too many deny rules to look for open paths with the same effect as all of them";

export async function bypassWarnings(search: EffectSearch, policy: Policy): Promise<readonly string[]> {
  const acl = compileAcl([policy], NO_IDENTITY);
  return [...(await widerRights(search, acl, policy.name)), ...(await openTwins(search, acl))];
}

/** A gate does not spread to what removes its mount or its policy. */
async function widerRights(search: EffectSearch, acl: CompiledAcl, name: string): Promise<readonly string[]> {
  const { services, systems, tx, pacer } = search;
  const home = namespaceOf(tx);
  const warnings: string[] = [];
  const seen = new Set<string>();
  for (const rule of acl.gated) {
    await pacer.step(rule.pattern.key.length);
    const { namespace, target } = locatePath(services, systems, tx, rule.pattern.key);
    const sys = `${namespace.path.slice(home.path.length)}sys/`;
    const rights: (readonly [Operation, string])[] = [
      ["update", `sys/policies/acl/${name}`],
      ["delete", `sys/policies/acl/${name}`],
    ];
    if (target?.kind === "engine") {
      const mount = (isAuthMount(target.mount) ? "" : "mounts/") + target.mount.path.slice(0, -1);
      rights.push(["delete", sys + mount], ["update", `${sys}remount`]);
    }
    const open = rights.flatMap(([operation, path]) => {
      if (seen.has(operation + path)) return [];
      seen.add(operation + path);
      const { askedFrom, effectFrom } = locatePath(services, systems, tx, path);
      const effect = [{ ...askedFrom(home), operation, isMutual: true }, ...effectFrom(home)(operation)];
      const way = effect.find((each) => each.isMutual && acl.check({ ...each, effect }).outcome !== "denied");
      return way === undefined ? [] : `${way.operation} on ${JSON.stringify(way.path)}`;
    });
    if (open.length === 0) continue;
    const text = `${placeOf(rule)} has a gate, but the policy grants a wider right without one: ${open.join(", ")}`;
    if (warnings.push(text) === MAX_WARNINGS) break;
  }
  return warnings;
}

/** A deny applies to its path only. */
async function openTwins(search: EffectSearch, acl: CompiledAcl): Promise<readonly string[]> {
  if (!acl.rules.some(({ grantsSomething }) => grantsSomething)) return [];
  const denies = acl.rules.filter((rule) => rule.denies).map(({ pattern }) => pattern);
  const warnings = new Map<string, string>();
  let requests = 0;
  for await (const request of sharedRequests(search, { near: denies, within: denies })) {
    if (++requests > MAX_REQUESTS) return [...warnings.values(), INCOMPLETE];
    const rule = acl.deciding(request).find((each) => each.denies);
    if (rule === undefined || warnings.has(rule.pattern.key)) continue;
    const twin = request.effect.find((each) => each.isMutual && acl.check(each).outcome !== "denied");
    if (twin === undefined) continue;
    const open = `${twin.operation} on ${JSON.stringify(twin.path)}`;
    warnings.set(
      rule.pattern.key,
      `${placeOf(rule)} is denied, but the policy grants ${open}, which has the same effect`,
    );
    if (warnings.size === MAX_WARNINGS) break;
  }
  return [...warnings.values()];
}

function placeOf({ origins: [first], pattern }: CompiledAcl["rules"][number]): string {
  return `line ${first?.at.line}: path ${JSON.stringify(pattern.key)}`;
}
