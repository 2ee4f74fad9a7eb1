/** The sections of the console. Each is loaded when it is first opened. */
import { Blocks, KeyRound, LogIn, type LucideIcon, Network, ScrollText, ShieldCheck, Users } from "lucide-react";
import { type ComponentType, lazy } from "react";
import { useNamespace } from "../api/location.ts";
import { useMounts } from "../api/node.ts";
import { useMay } from "../api/queries.ts";
import type { SectionProps } from "../pages/section-props.ts";

export interface Section {
  readonly name: string;
  readonly title: string;
  readonly icon: LucideIcon;
  readonly View: ComponentType<SectionProps>;
}

const section = (
  name: string,
  title: string,
  icon: LucideIcon,
  load: () => Promise<{ default: Section["View"] }>,
): Section => ({ name, title, icon, View: lazy(load) });

export const SECTIONS: readonly Section[] = [
  section("cluster", "Cluster", Network, () => import("../pages/cluster/page.tsx")),
  section("secrets", "Secrets", KeyRound, () => import("../pages/secrets/page.tsx")),
  section("engines", "Engines", Blocks, () => import("../pages/engines/page.tsx")),
  section("logins", "Logins", LogIn, async () => ({ default: (await import("../pages/engines/page.tsx")).LoginsPage })),
  section("access", "Access", ShieldCheck, () => import("../pages/access/page.tsx")),
  section("audit", "Audit", ScrollText, () => import("../pages/audit/page.tsx")),
  section("ceremony", "Ceremonies", Users, () => import("../pages/ceremony/page.tsx")),
];

const PROBES = ["sys/overview", "sys/audit-tail", "sys/mounts/new", "sys/auth/new", "sys/leases/lookup/"];

/** Returns the sections in which the token can do something, or undefined until that is known. */
export function useUsableSections(): readonly Section[] | undefined {
  const may = useMay(PROBES);
  const { data: mounts, isPending } = useMounts();
  const isRoot = useNamespace() === "";
  if (!may.isKnown || isPending) return undefined;
  const usable: Record<string, boolean> = {
    cluster: isRoot && may("sys/overview", "read"),
    engines: Boolean(mounts?.engines.length) || may("sys/mounts/new", "update") || may("sys/leases/lookup/", "sudo"),
    logins: mounts?.logins.some(({ path }) => path !== "auth/token/") === true || may("sys/auth/new", "sudo"),
    audit: may("sys/audit-tail", "sudo"),
    ceremony: isRoot,
  };
  return SECTIONS.filter(({ name }) => usable[name] ?? true);
}
