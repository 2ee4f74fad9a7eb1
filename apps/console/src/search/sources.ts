/** What the search box looks through. The server searches people. The other sources are read when the box opens. */
import { Blocks, FileKey, FileText, Folder, type LucideIcon, User, Users } from "lucide-react";
import { useMemo } from "react";
import { encodePath, policyHref } from "../api/paths.ts";
import { groupHref, otherLogins, PEOPLE_LIST, personHref, useFoundPeople, useGroups } from "../api/people.ts";
import { useList } from "../api/queries.ts";
import { useRules } from "../api/rules.ts";
import { useUsableSections } from "../shell/sections.ts";
import type { Findable } from "./ranking.ts";
import { findRoles } from "./roles.ts";
import { findSecrets } from "./secrets.ts";
import { useSurvey } from "./survey.ts";

export interface Hit extends Findable {
  readonly text: string;
  readonly detail: string;
  readonly icon: LucideIcon;
  /** Returns the address of its page. It runs only for the hits that are shown. */
  readonly href: () => string;
}

export interface Source {
  readonly title: string;
  readonly hits: readonly Hit[];
  readonly isLoading: boolean;
  readonly isComplete: boolean;
  /** The number of matches that the server has left out of `hits`. */
  readonly more?: number;
}

export function useSources(typed: string): readonly Source[] {
  const { may } = useRules();
  const sections = useUsableSections() ?? [];
  const secrets = useSurvey("secrets", findSecrets);
  const roles = useSurvey("roles", findRoles);
  const [people, groups] = [usePeopleSource(typed), useGroups()];
  const policies = useList("sys/policies/acl", { enabled: may("sys/policies/acl/", "list") });
  const pages = sections.map(({ name, title, icon }) => hit(icon, title, "", () => `/${name}`));
  return [
    useSource("Secrets", secrets, secrets.data?.isComplete, ({ found }) =>
      found.map((path) => hit(path.endsWith("/") ? Folder : FileKey, path, "", () => `/secrets/${encodePath(path)}`)),
    ),
    useSource("Roles and users", roles, roles.data?.isComplete, ({ found }) =>
      found.map(({ mount, name, use, href }) => hit(Blocks, name, mount.path, () => href ?? use?.href ?? "")),
    ),
    people,
    useSource("Groups", groups, true, (all) =>
      all
        .filter(({ id }) => may(`identity/group/id/${id}`, "read"))
        .map(({ id, name }) => hit(Users, name, "", () => groupHref(id))),
    ),
    useSource("Policies", policies, true, ({ keys }) =>
      keys
        .filter((name) => name !== "root" && may(`sys/policies/acl/${name}`, "read"))
        .map((name) => hit(FileText, name, "", () => policyHref(name))),
    ),
    { title: "Pages", hits: pages, isLoading: false, isComplete: true },
  ];
}

function usePeopleSource(typed: string): Source {
  const { may, mayBelow } = useRules();
  const query = useFoundPeople(typed, { enabled: typed.trim() !== "" && mayBelow(PEOPLE_LIST, "read") });
  const { items = [], hasMore = false, total } = query.data ?? {};
  const hits = items
    .filter(({ id }) => may(PEOPLE_LIST + id, "read"))
    .map((person) => hit(User, person.name, otherLogins(person), () => personHref(person.id)));
  // The total includes people whom the token cannot open.
  const isCounted = total !== undefined && hits.length === items.length && !query.isPlaceholderData;
  return {
    title: "People",
    hits,
    isLoading: query.isFetching,
    isComplete: !query.isError && (isCounted || !hasMore),
    more: isCounted ? total - items.length : 0,
  };
}

function useSource<T>(
  title: string,
  { data, isLoading, isError }: { data: T | undefined; isLoading: boolean; isError: boolean },
  isComplete: boolean | undefined,
  hitsOf: (data: T) => readonly Hit[],
): Source {
  // biome-ignore lint/correctness/useExhaustiveDependencies: the hits are built once for each result, not for each key press.
  const hits = useMemo(() => (data === undefined ? [] : hitsOf(data)), [data]);
  return { title, hits, isLoading, isComplete: !isError && isComplete !== false };
}

function hit(icon: LucideIcon, text: string, detail: string, href: () => string): Hit {
  return { icon, text, detail, href, haystack: (detail === "" ? text : `${detail}/${text}`).toLowerCase() };
}
