/** The pause of a static role: another server still rotates the password, so this one only hands it out. */
import { beforeCutOver, type FieldSchema, type LogicalError, type RequestContext, refused } from "@strongroom/logical";

export const PAUSED_FIELD: FieldSchema & { readonly type: "bool" } = {
  type: "bool",
  description: "Whether the role never rotates, and accepts a new password. When the pause ends, a period begins.",
};

export const PENDING_PASSWORD_FIELD: FieldSchema & { readonly type: "string" } = {
  type: "string",
  secret: true,
  shownBy: false,
  size: "medium",
  description:
    "For a paused role: the password of a rotation that the other server has begun. It is set when the pause ends.",
};

/** The `ttl` of a paused role's password. Clients read again after it, and so find a password that an operator wrote. */
export const PAUSED_TTL_S = 60;

export function pausedError(): LogicalError {
  return refused("the role is paused: end the pause with paused=false, or with `strongroom cut-over`");
}

/** Throws `LogicalError` in the rehearsal of a move. An import brings no password to a role that is not paused. */
export function requireResumable({ isRehearsal }: Pick<RequestContext, "isRehearsal">): void {
  if (isRehearsal?.()) throw refused(beforeCutOver("rotates this role"));
}
