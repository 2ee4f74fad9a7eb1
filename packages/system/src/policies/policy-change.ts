/** What a held write would make of a policy: its two texts, and who gains and loses. */
import type { SystemBackend, SystemContext, SystemPath } from "@strongroom/core/endpoint";
import type { JsonMembers } from "@strongroom/core/request";
import { canonicalPolicyName, LogicalError } from "@strongroom/logical";
import { type Policy, PolicyParseError, parsePolicy } from "@strongroom/policy";
import { HolderList } from "../access/holder-list.ts";
import { policyTextOf } from "../access/policy-body.ts";
import { queuedReview, type ReviewServices } from "../access/review.ts";
import { addChangedHolders } from "./policies-diff.ts";

type Write = Parameters<NonNullable<SystemPath["explain"]>>[1];

const HOLDERS_MAX = 200;

/** Returns nothing for a patch that keeps the text. */
export async function policyChange(
  { services, systems }: { readonly services: ReviewServices; readonly systems: readonly SystemBackend[] },
  context: SystemContext,
  write: Write,
): Promise<JsonMembers> {
  const { operation, body } = write;
  const given = body?.get("policy")?.asString() || (write.fields["rules"] && body?.get("rules")?.asString()) || "";
  if (operation === "patch" && given === "") return {};
  const name = canonicalPolicyName(write.captures.get("name") ?? "");
  const texts = { name, before: services.policies.get(context.transaction, name)?.text ?? "", after: given };
  const unlisted = { holders: null, holder_count: null };
  try {
    texts.after = operation === "delete" ? "" : policyTextOf(given);
    if (!write.listsHolders) return { policy: { ...texts, ...unlisted, warnings: [] } };
    return await queuedReview(services, context, async (review) => {
      await review.pacer.step(texts.after.length);
      const proposed: Policy = texts.after === "" ? { name, text: "", rules: [] } : parsePolicy(name, texts.after);
      const list = await HolderList.open(review, context, "");
      await addChangedHolders({ review, systems, list }, context, proposed);
      return { policy: { ...texts, ...list.first(HOLDERS_MAX) } };
    });
  } catch (error) {
    if (!(error instanceof LogicalError || error instanceof PolicyParseError)) throw error;
    return { policy: { ...texts, ...unlisted, warnings: [`it is not known who gains: ${error.message}`] } };
  }
}
