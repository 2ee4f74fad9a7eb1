import { type ComponentType, type ReactNode, useEffect, useState } from "react";

type Outcome<Props> = { readonly View: ComponentType<Props> } | { readonly error: unknown };

/**
 * Returns a component that loads its code when it is first rendered. Unlike React's own `lazy`, it appears at once:
 * `Suspense` keeps a fallback on screen for 300 ms.
 */
export function lazy<Props extends object>(
  load: () => Promise<{ default: ComponentType<Props> }>,
  fallback: ReactNode = null,
): ComponentType<Props> {
  let loaded: Outcome<Props> | undefined;
  return function Lazy(props: Props): ReactNode {
    const [outcome, setOutcome] = useState(loaded);
    useEffect(() => {
      if (outcome !== undefined) return;
      load().then(
        ({ default: View }) => {
          loaded = { View };
          setOutcome(loaded);
        },
        (error: unknown) => setOutcome({ error }),
      );
    }, [outcome]);
    if (outcome === undefined) return fallback;
    if ("error" in outcome) throw outcome.error;
    return <outcome.View {...props} />;
  };
}
