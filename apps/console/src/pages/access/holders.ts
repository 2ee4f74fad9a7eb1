/** The holders of access, as `sys/policies/who-can` lists them. */
import type { Verdict } from "@strongroom/runtime";
import type { UseQueryResult } from "@tanstack/react-query";
import { useLoad } from "../../api/queries.ts";
import { type Envelope, request } from "../../api/request.ts";
import type { Rules } from "../../api/rules.ts";
import type { NamedHolder } from "./holder-name.tsx";
import type { Question } from "./question.tsx";

export interface Holder extends NamedHolder {
  readonly reaches?: readonly string[];
  readonly except?: readonly string[];
  readonly rules: readonly { policy: string; path: string; line: number; from: string }[];
  readonly conditions: readonly string[];
  /** The path that has issued these batch tokens. */
  readonly login_path?: string;
}

const WHO_CAN = "sys/policies/who-can";

export function mayReview({ may }: Rules): boolean {
  return may(WHO_CAN, "update") && may(WHO_CAN, "sudo");
}

export function useHolders(
  body: Question & { readonly client?: string },
): UseQueryResult<Envelope<{ holders: Holder[]; verdict?: Verdict }>> {
  return useLoad(["who-can", body], (signal) => request({ operation: "update", path: WHO_CAN, body, signal }));
}
