/** What has become of each secret of a recovery, and how `recover` reports it. */
import type { HeldRequest } from "@strongroom/workflows/responses";
import { pendingText } from "../../http/held-request.ts";
import { counted } from "../../output/counted.ts";
import { withoutControls } from "../../output/stream-output.ts";
import { linesOf } from "../common/shared-folder.ts";

export type Result =
  /** `needsApproval` is set only by a plan. */
  | { readonly result: "recovered" | "replaced"; readonly needsApproval: boolean }
  | { readonly result: "equal" | "kept" | "absent" }
  | { readonly result: "held"; readonly request: HeldRequest }
  /** `reason` is missing if the policies simply lack the right. */
  | { readonly result: "denied"; readonly reason?: string };

export type Outcome = Result & {
  /** The name in the folder. */
  readonly below: string;
  readonly path: string;
};

export function pathsOf(outcomes: readonly Outcome[], ...results: readonly Outcome["result"][]): readonly string[] {
  return outcomes.filter(({ result }) => results.includes(result)).map(({ path }) => path);
}

export function bodyOf(outcomes: readonly Outcome[]): Readonly<Record<string, readonly unknown[]>> {
  return {
    recovered: pathsOf(outcomes, "recovered", "replaced"),
    replaced: pathsOf(outcomes, "replaced"),
    equal: pathsOf(outcomes, "equal"),
    kept: pathsOf(outcomes, "kept"),
    skipped: pathsOf(outcomes, "absent"),
    denied: pathsOf(outcomes, "denied"),
    needs_approval: outcomes.filter(needsApproval).map(({ path }) => path),
    held: outcomes.flatMap((each) => (each.result === "held" ? { path: each.path, id: each.request.id } : [])),
  };
}

export function textOf(outcomes: readonly Outcome[], { plan }: { readonly plan: boolean }): string {
  const labels = {
    recovered: plan ? "Would recover" : "Success! Recovered",
    replaced: plan ? "Would replace a newer value" : "Success! Replaced a newer value",
    kept: plan ? "Would keep a newer value" : "Kept a newer value",
    absent: "Skipped, since the snapshot has it as deleted",
    held: "Waits for approval",
    denied: "Permission denied",
  };
  const lines = outcomes.flatMap((each) =>
    each.result === "equal" ? [] : `${labels[each.result]}: ${withoutControls(each.path)}${remarkOf(each)}\n`,
  );
  const equal = pathsOf(outcomes, "equal").length;
  return lines.join("") + (equal === 0 ? "" : `Equal to the snapshot, and not written: ${equal}\n`);
}

/** Gives each reason for a refusal once, and the next steps for the requests that wait. */
export function explanationOf(outcomes: readonly Outcome[]): string {
  const reasons = new Set(outcomes.flatMap((each) => (each.result === "denied" && each.reason) || []));
  const requests = outcomes.flatMap((each) => (each.result === "held" ? each.request : []));
  const waiting = requests.flatMap((request) => [
    ...pendingText(request).split("\n"),
    ...(request.apply_on_approval ? [] : [`Then run it with: strongroom approvals run ${request.id}`]),
  ]);
  const summary = `Not recovered yet: ${counted(requests.length, "secret")}. Each has a request of its own.`;
  return linesOf([...reasons, ...(requests.length > 0 ? [summary] : []), ...new Set(waiting)]);
}

export function needsApproval(outcome: Outcome): boolean {
  return "needsApproval" in outcome && outcome.needsApproval;
}

function remarkOf(outcome: Outcome): string {
  if (outcome.result === "held") return ` (request ${outcome.request.id})`;
  if (needsApproval(outcome)) return " (needs approval)";
  return outcome.path.endsWith("/") ? " (a folder also needs list)" : "";
}
