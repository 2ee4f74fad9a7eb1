/**
 * Passes a provider's refusal from the browser to the client that polls in the mode `direct`. Anyone can start a login and
 * report its refusal, so all logins share 256 rows, and a later refusal may replace an earlier one.
 */
import { createHash } from "node:crypto";
import { JsonRow, type LogicalStorage } from "@strongroom/logical";
import type { LoginState } from "./login-state.ts";

const ROW = new JsonRow<{ readonly id: string; readonly reason: string }>("the refusal of a login", { version: 1 });

export function keepRefusal(storage: LogicalStorage, state: LoginState, reason: string): void {
  ROW.write(storage, pathOf(state), { id: state.id, reason });
}

/** Returns the reason why the provider has refused this login, if it has. */
export function keptRefusal(storage: Pick<LogicalStorage, "get">, state: LoginState): string | undefined {
  const row = ROW.read(storage, pathOf(state));
  return row?.id === state.id ? row.reason : undefined;
}

function pathOf({ id }: LoginState): string {
  return `oidc/refusal/${createHash("sha256").update(id).digest("hex").slice(0, 2)}`;
}
