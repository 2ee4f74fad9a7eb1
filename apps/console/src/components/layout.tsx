/** The parts that structure a page. */
import { ChevronRight, type LucideIcon } from "lucide-react";
import { Fragment, type ReactNode, useEffect } from "react";
import { Link } from "wouter";
import { PageGuide } from "./guide-link.tsx";

export type Tone = "good" | "warn" | "bad" | "info" | "neutral";

export interface Place {
  readonly text: string;
  readonly href: string;
}

interface PageProps {
  readonly title: string;
  readonly lead?: ReactNode;
  /** The pages above this one. */
  readonly crumbs?: readonly Place[];
  readonly actions?: ReactNode;
  readonly children: ReactNode;
}

export function Page({ title, lead, crumbs = [], actions, children }: PageProps): ReactNode {
  useEffect(() => {
    document.title = `${title} · Strongroom`;
  }, [title]);
  return (
    <>
      <header className="stack tight">
        {crumbs.length > 0 && (
          <nav className="row crumbs" aria-label="Breadcrumbs">
            {crumbs.map(({ text, href }) => (
              <Fragment key={href}>
                <Link href={href}>{text}</Link>
                <ChevronRight />
              </Fragment>
            ))}
          </nav>
        )}
        <div className="row">
          <h1 className="grow">{title}</h1>
          <PageGuide />
          {actions}
        </div>
        {lead && <p className="muted">{lead}</p>}
      </header>
      {children}
    </>
  );
}

/** Links to the views of one page. `current` is the `href` of the view that is shown. */
export function Tabs({ tabs, current }: { readonly tabs: readonly Place[]; readonly current: string }): ReactNode {
  return (
    <nav className="tabs" aria-label="Views">
      {tabs.map(({ text, href }) => (
        <Link key={href} href={href} aria-current={href === current ? "page" : undefined}>
          {text}
        </Link>
      ))}
    </nav>
  );
}

interface CardProps {
  readonly title?: string;
  readonly actions?: ReactNode;
  /** Leaves no margin around the content, as a table needs. */
  readonly flush?: boolean;
  readonly children: ReactNode;
}

export function Card({ title, actions, flush = false, children }: CardProps): ReactNode {
  return (
    <section className="card">
      {title !== undefined && (
        <header className="row">
          <h2 className="grow">{title}</h2>
          {actions}
        </header>
      )}
      {flush ? children : <div className="stack padded">{children}</div>}
    </section>
  );
}

/** A card that is a link. Several of them belong in an element of the class `tiles`. */
export function Tile(
  props: Place & { readonly icon: LucideIcon; readonly detail: string; readonly tone?: Tone },
): ReactNode {
  const { href, text, detail, tone = "info", icon: Icon } = props;
  return (
    <Link href={href} className="card beside tile">
      <span className={`emblem ${tone}`}>
        <Icon />
      </span>
      <span className="grow">
        <strong className="clipped">{text}</strong>
        <span className="muted small clipped">{detail}</span>
      </span>
    </Link>
  );
}

export function Badge({
  tone = "neutral",
  children,
}: {
  readonly tone?: Tone;
  readonly children: ReactNode;
}): ReactNode {
  return <span className={`badge ${tone}`}>{children}</span>;
}

/** Shows values beside their names, without the empty ones. */
export function Facts({ facts }: { readonly facts: Readonly<Record<string, ReactNode>> }): ReactNode {
  const shown = Object.entries(facts).filter(([, value]) => Boolean(value) || value === 0);
  return (
    <dl className="facts">
      {shown.map(([name, value]) => (
        <Fragment key={name}>
          <dt>{name}</dt>
          <dd>{value}</dd>
        </Fragment>
      ))}
    </dl>
  );
}
