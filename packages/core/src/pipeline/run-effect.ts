/** Runs a system handler once, without a transaction; the token was already checked. */
import { dispatch } from "@strongroom/logical";
import { declaredOf } from "../endpoint/target.ts";
import type { CoreResult } from "../request/request.ts";
import { systemResult } from "../request/result.ts";
import type { Commands } from "../token/token-revoker.ts";
import type { ResponseWrapper } from "../wrapping/response-wrapper.ts";
import type { SystemEffect } from "./outcome.ts";
import { pacerOf, type RequestState } from "./request-state.ts";

export async function runEffect(
  state: RequestState,
  { target, asked, context, origin, record }: SystemEffect,
  commands: Commands,
  wrapper: ResponseWrapper,
): Promise<CoreResult> {
  const response = await pacerOf(state).timed(() => dispatch(target.backend, context, asked));
  if (record !== undefined) await commands.write((tx) => record(tx, response));
  const result = systemResult(response, target.mount.type, declaredOf(target).reply);
  const { request } = state;
  if (origin === undefined || !wrapper.wraps(result)) return result;
  state.unwrapped = result;
  return commands.write((tx) => wrapper.wrap(tx, result, { request, origin, nowMs: context.nowMs }));
}
