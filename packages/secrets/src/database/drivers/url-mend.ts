import type { Match, Mend } from "@strongroom/logical";

const URL_IN_READ = "connection_details.connection_url";

/** The mend that replaces a part of `connection_url`, in a connection that also passes `when`. */
export function urlMend(
  replace: readonly [part: string, by: string],
  when: Match = {},
): Required<Pick<Mend, "when" | "set">> {
  return {
    when: { ...when, [URL_IN_READ]: { has: [replace[0]] } },
    set: { connection_url: { from: URL_IN_READ, replace } },
  };
}
