/** The holders of access, as `sys/policies/who-can` lists them. */
import type { Verdict } from "@strongroom/runtime";
import type { Holder } from "@strongroom/workflows/responses";
import type { UseQueryResult } from "@tanstack/react-query";
import { useLoad } from "../../api/queries.ts";
import { type Envelope, request } from "../../api/request.ts";
import type { Rules } from "../../api/rules.ts";
import type { Question } from "./question.tsx";

const WHO_CAN = "sys/policies/who-can";

export function mayReview({ may }: Rules): boolean {
  return may(WHO_CAN, "update") && may(WHO_CAN, "sudo");
}

export function useHolders(
  body: Question & { readonly client?: string },
): UseQueryResult<Envelope<{ holders: Holder[]; verdict?: Verdict }>> {
  return useLoad(["who-can", body], (signal) => request({ operation: "update", path: WHO_CAN, body, signal }));
}

export function nothingFound({ answer }: Verdict = { answer: "yes" }): string {
  return answer === "yes" ? "No policy grants this" : "No holder was found, but there may be some";
}
