/** Each mark names the members that its writer has seen, so that a reader knows whose marks are missing or outdated. */
import type { Mark, SeenMember } from "./mark.ts";

export interface PresentMember {
  readonly id: string;
  readonly name: string;
  readonly isUnsealed: boolean;
}

/** Adds the present members to those that were seen `before`. One that has left stays until its records expire. */
export function seenMembers(
  before: readonly SeenMember[],
  {
    members,
    untilMs,
    untilLogMs,
  }: Pick<Mark, "untilMs" | "untilLogMs"> & { readonly members: readonly PresentMember[] },
  retentionMs: number,
): readonly SeenMember[] {
  const present = members.map(({ id, name, isUnsealed }) => {
    const unsealedMs = before.find((member) => member.id === id)?.unsealedMs ?? 0;
    return { id, name, unsealedMs: isUnsealed ? Math.max(unsealedMs, untilLogMs) : unsealedMs };
  });
  const left = before
    .filter(({ id }) => !members.some((member) => member.id === id))
    .map((member) => ({ ...member, leftMs: member.leftMs ?? untilMs }));
  return [...present, ...left.filter(({ leftMs }) => leftMs + retentionMs > untilMs)];
}
