/** The page of each section, by the first segment of its addresses. Each is loaded when it is first opened. */
import { type ComponentType, createElement } from "react";
import { lazy as lazyWith } from "../components/lazy.tsx";
import { Loading } from "../components/states.tsx";
import type { SectionProps } from "../pages/section-props.ts";

type View = ComponentType<SectionProps>;

const lazy = (load: () => Promise<{ default: View }>): View => lazyWith(load, createElement(Loading));

export const VIEWS: ReadonlyMap<string, View> = new Map([
  ["", lazy(() => import("../pages/home/page.tsx"))],
  ["cluster", lazy(() => import("../pages/cluster/page.tsx"))],
  ["secrets", lazy(() => import("../pages/secrets/page.tsx"))],
  ["engines", lazy(() => import("../pages/engines/page.tsx"))],
  ["approvals", lazy(() => import("../pages/approvals/page.tsx"))],
  ["logins", lazy(async () => ({ default: (await import("../pages/engines/page.tsx")).LoginsPage }))],
  ["setup", lazy(() => import("../pages/setup/page.tsx"))],
  ["access", lazy(() => import("../pages/access/page.tsx"))],
  ["people", lazy(() => import("../pages/people/page.tsx"))],
  ["invitation", lazy(() => import("../pages/invitation/page.tsx"))],
  ["incident", lazy(() => import("../pages/incident/page.tsx"))],
  ["audit", lazy(() => import("../pages/audit/page.tsx"))],
  ["trash", lazy(() => import("../pages/trash/page.tsx"))],
  ["ceremony", lazy(() => import("../pages/ceremony/page.tsx"))],
  ["token", lazy(() => import("../pages/token/page.tsx"))],
  ["vault", lazy(() => import("./bookmark.tsx"))],
]);
