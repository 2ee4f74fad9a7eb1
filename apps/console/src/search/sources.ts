/** What the search box looks through. The server searches people, groups and policies. The other sources are read when the box opens. */
import type { FoundKeys } from "@strongroom/workflows/key-search";
import type { UseQueryResult } from "@tanstack/react-query";
import { Blocks, FileKey, FileText, Folder, KeyRound, type LucideIcon, User, Users } from "lucide-react";
import { useMemo } from "react";
import { type Found, findNames, useFound } from "../api/pages.ts";
import { encodePath, policyHref } from "../api/paths.ts";
import {
  GROUP_LIST,
  GROUPS,
  groupHref,
  otherLogins,
  PEOPLE,
  PEOPLE_LIST,
  personHref,
  useSearchIn,
} from "../api/people.ts";
import { useRules } from "../api/rules.ts";
import { useUsableSections } from "../shell/sections.ts";
import { useFoundKeys } from "./keys.ts";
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

const POLICY_LIST = "sys/policies/acl/";

export function useSources(typed: string, withKeys: boolean): readonly Source[] {
  const { may, mayBelow } = useRules();
  const sections = useUsableSections() ?? [];
  const secrets = useSurvey("secrets", findSecrets);
  const keys = useFoundKeys(typed, withKeys);
  const roles = useSurvey("roles", findRoles);
  const searchOf = (list: string) => ({
    text: typed,
    enabled: typed.trim() !== "" && may(list, "list") && mayBelow(list, "read"),
  });
  const people = useSearchIn(PEOPLE, "search", {
    ...searchOf(PEOPLE_LIST),
    shows: ({ id }) => may(PEOPLE_LIST + id, "read"),
  });
  const groups = useSearchIn(GROUPS, "search", {
    ...searchOf(GROUP_LIST),
    shows: ({ id }) => may(GROUP_LIST + id, "read"),
  });
  const shows = (name: string): boolean => name !== "root" && may(POLICY_LIST + name, "read");
  const policies = useFound(
    ["search", POLICY_LIST],
    (asked, signal) => findNames(POLICY_LIST, asked, { shows, signal }),
    searchOf(POLICY_LIST),
  );
  const pages = sections.map(({ name, title, icon }) => hit(icon, title, "", () => `/${name}`));
  return [
    useSource("Secrets", secrets, secrets.data?.isComplete, ({ found }) =>
      found.map(({ path, isDeleted }) => ({
        ...hit(path.endsWith("/") ? Folder : FileKey, path, "", () => `/secrets/${encodePath(path)}`),
        ...(isDeleted && { isDeleted, detail: "deleted" }),
      })),
    ),
    ...(withKeys ? [keySource(keys, typed)] : []),
    useSource("Roles and users", roles, roles.data?.isComplete, ({ found }) =>
      found.map(({ mount, name, use, href }) => hit(Blocks, name, mount.path, () => href ?? use?.href ?? "")),
    ),
    searched("People", people, (person) => hit(User, person.name, otherLogins(person), () => personHref(person.id))),
    searched("Groups", groups, ({ id, name }) => hit(Users, name, "", () => groupHref(id))),
    searched("Policies", policies, (name) => hit(FileText, name, "", () => policyHref(name))),
    { title: "Pages", hits: pages, isLoading: false, isComplete: true },
  ];
}

/** The server has compared the names, so each hit counts as a match of `typed`. */
function keySource({ data, isFetching, isError }: UseQueryResult<FoundKeys>, typed: string): Source {
  const { secrets = [], unlisted = [], unseen = 0 } = data ?? {};
  const hits = secrets.map(({ path, keys }) => ({
    ...hit(KeyRound, path, keys.join(", "), () => `/secrets/${encodePath(path)}`),
    haystack: typed.toLowerCase(),
  }));
  return { title: "Keys", hits, isLoading: isFetching, isComplete: !isError && unlisted.length + unseen === 0 };
}

function searched<T>(title: string, query: UseQueryResult<Found<T>>, hitOf: (item: T) => Hit): Source {
  const { items = [], hasMore = false, total } = query.data ?? {};
  const isCounted = total !== undefined && !query.isPlaceholderData;
  return {
    title,
    hits: items.map(hitOf),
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
