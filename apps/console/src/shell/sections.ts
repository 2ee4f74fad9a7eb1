/** The sections of the console, in the order of the menu. Each is loaded when it is first opened. */
import {
  Blocks,
  House,
  KeyRound,
  LogIn,
  type LucideIcon,
  Network,
  ScrollText,
  ShieldCheck,
  Siren,
  Stamp,
  Ticket,
  UserRound,
  Users,
  WandSparkles,
} from "lucide-react";
import { type ComponentType, createElement } from "react";
import { useNamespace } from "../api/location.ts";
import { type Mounts, useMounts } from "../api/node.ts";
import { type Rules, useRules } from "../api/rules.ts";
import { lazy as lazyWith } from "../components/lazy.tsx";
import { Loading } from "../components/states.tsx";
import type { SectionProps } from "../pages/section-props.ts";
import { offersSetup } from "../pages/setup/catalog.ts";
import { useSession } from "../session/store.ts";

/** What decides whether the menu offers a section. */
interface Standing extends Pick<Rules, "may" | "maySome" | "mayBelow"> {
  readonly mounts: Mounts;
  /** True in the root namespace. */
  readonly isRoot: boolean;
  /** True if the token belongs to an entity. */
  readonly isPerson: boolean;
}

export interface Section {
  /** The first segment of its addresses. */
  readonly name: string;
  readonly title: string;
  readonly icon: LucideIcon;
  readonly View: ComponentType<SectionProps>;
  /** True if the token can do something there. Without it, only links lead to the section. */
  readonly isOffered?: (standing: Standing) => boolean;
}

const lazy = (load: () => Promise<{ default: Section["View"] }>) => lazyWith(load, createElement(Loading));

export const SECTIONS: readonly Section[] = [
  { name: "", title: "Start", icon: House, View: lazy(() => import("../pages/home/page.tsx")), isOffered: () => true },
  {
    name: "cluster",
    title: "Cluster",
    icon: Network,
    View: lazy(() => import("../pages/cluster/page.tsx")),
    isOffered: ({ may, isRoot }) => isRoot && may("sys/overview", "read"),
  },
  {
    name: "secrets",
    title: "Secrets",
    icon: KeyRound,
    View: lazy(() => import("../pages/secrets/page.tsx")),
    isOffered: () => true,
  },
  {
    name: "engines",
    title: "Engines",
    icon: Blocks,
    View: lazy(() => import("../pages/engines/page.tsx")),
    isOffered: ({ may, mounts }) =>
      mounts.engines.length > 0 || may("sys/mounts/new", "update") || may("sys/leases/lookup/", "sudo"),
  },
  {
    name: "approvals",
    title: "Approvals",
    icon: Stamp,
    View: lazy(() => import("../pages/approvals/page.tsx")),
    isOffered: ({ isPerson }) => isPerson,
  },
  {
    name: "logins",
    title: "Logins",
    icon: LogIn,
    View: lazy(async () => ({ default: (await import("../pages/engines/page.tsx")).LoginsPage })),
    isOffered: ({ may, mayBelow, mounts }) =>
      mounts.logins.some(({ path }) => path !== "auth/token/" && mayBelow(path)) || may("sys/auth/new", "sudo"),
  },
  {
    name: "setup",
    title: "Set up",
    icon: WandSparkles,
    View: lazy(() => import("../pages/setup/page.tsx")),
    isOffered: offersSetup,
  },
  {
    name: "access",
    title: "Access",
    icon: ShieldCheck,
    View: lazy(() => import("../pages/access/page.tsx")),
    isOffered: ({ may }) => may("sys/policies/explain", "update") || may("sys/policies/acl/", "list"),
  },
  {
    name: "people",
    title: "People",
    icon: UserRound,
    View: lazy(() => import("../pages/people/page.tsx")),
    isOffered: ({ may }) =>
      ["entity/id", "group/id", "mfa/method", "mfa/login-enforcement"].some((list) => may(`identity/${list}/`, "list")),
  },
  { name: "incident", title: "Incident", icon: Siren, View: lazy(() => import("../pages/incident/page.tsx")) },
  {
    name: "audit",
    title: "Audit",
    icon: ScrollText,
    View: lazy(() => import("../pages/audit/page.tsx")),
    isOffered: ({ may }) => may("sys/audit-tail", "sudo") || may("sys/audit", "sudo"),
  },
  {
    name: "ceremony",
    title: "Ceremonies",
    icon: Users,
    View: lazy(() => import("../pages/ceremony/page.tsx")),
    isOffered: ({ isRoot }) => isRoot,
  },
  { name: "token", title: "Your token", icon: Ticket, View: lazy(() => import("../pages/token/page.tsx")) },
  { name: "vault", title: "Bookmark", icon: House, View: lazy(() => import("./bookmark.tsx")) },
];

const NO_MOUNTS: Mounts = { stores: [], engines: [], logins: [] };

/** Returns the sections in which the token can do something, or undefined until that is known. */
export function useUsableSections(): readonly Section[] | undefined {
  const rules = useRules();
  const { data: mounts = NO_MOUNTS, isPending } = useMounts();
  const isRoot = useNamespace() === "";
  const isPerson = Boolean(useSession()?.entityId);
  if (!rules.isKnown || isPending) return undefined;
  // A token that may not read its rules is offered only what its mounts show.
  const may: Rules["may"] = rules.isBlind ? () => false : rules.may;
  const maySome: Rules["maySome"] = rules.isBlind ? () => false : rules.maySome;
  return SECTIONS.filter(({ isOffered }) =>
    isOffered?.({ may, maySome, mayBelow: rules.mayBelow, mounts, isRoot, isPerson }),
  );
}
