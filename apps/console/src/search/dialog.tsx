/** One box that finds secrets, roles, people, groups, policies and pages by name. */
import { type KeyboardEvent, type ReactNode, useEffect, useId, useState } from "react";
import { goTo } from "../api/location.ts";
import { Dialog } from "../components/dialog.tsx";
import { Checkbox, VERBATIM } from "../components/form.tsx";
import { bestMatches } from "./ranking.ts";
import { type Hit, type Source, useSources } from "./sources.ts";
import "./search.css";

const MOST_OF_A_KIND = 6;

export default function SearchDialog({ onClose }: { readonly onClose: () => void }): ReactNode {
  const id = useId();
  const [typed, setTyped] = useState("");
  // A search for keys reads every secret, so the user asks for it.
  const [withKeys, setWithKeys] = useState(false);
  const sources = useSources(typed, withKeys);
  // Kept by address, so that a source that arrives later does not move the choice.
  const [chosen, setChosen] = useState("");
  const isBlank = typed.trim() === "";
  const groups = (isBlank ? sources.slice(-1) : sources)
    .map(({ title, hits, more = 0 }) => {
      const { best, count } = bestMatches(hits, typed, isBlank ? hits.length : MOST_OF_A_KIND);
      return { title, best, count: count + more };
    })
    .filter(({ best }) => best.length > 0);
  const shown = groups.flatMap(({ best }) => best);
  const active = Math.max(
    0,
    shown.findIndex((hit) => choiceOf(hit) === chosen),
  );
  const activeId = shown.length === 0 ? undefined : `${id}-${active}`;
  useEffect(() => {
    document.getElementById(activeId ?? "")?.scrollIntoView({ block: "nearest" });
  }, [activeId]);

  const open = (hit: Hit | undefined): void => {
    if (hit === undefined) return;
    onClose();
    goTo(hit.href());
  };
  const onKeyDown = (event: KeyboardEvent): void => {
    const step = { ArrowDown: 1, ArrowUp: -1, Enter: 0 }[event.key];
    if (step === undefined || event.nativeEvent.isComposing) return;
    event.preventDefault();
    if (step === 0) open(shown[active]);
    else setChosen(choiceOf(shown.at((active + step) % shown.length)));
  };

  return (
    <Dialog title="Search" onClose={onClose}>
      <input
        {...VERBATIM}
        role="combobox"
        aria-label="Name to find"
        aria-expanded={shown.length > 0}
        aria-controls={id}
        aria-activedescendant={activeId}
        placeholder="A secret, role, person, group or policy"
        value={typed}
        onKeyDown={onKeyDown}
        onChange={({ target }) => {
          setTyped(target.value);
          setChosen("");
        }}
      />
      <Checkbox label="Also search the names of keys" checked={withKeys} onChange={setWithKeys} />
      <div id={id} role="listbox" aria-label="Results" className="hits" hidden={shown.length === 0}>
        {groups.map(({ title, best, count }) => (
          // biome-ignore lint/a11y/useSemanticElements: a listbox groups its options by this role.
          <div key={title} role="group" aria-label={title}>
            <div aria-hidden className="row muted small">
              <span className="grow">{title}</span>
              {count > best.length && `${best.length} of ${count.toLocaleString("en")}`}
            </div>
            {best.map((hit) => (
              // biome-ignore lint/a11y/useKeyWithClickEvents: the input takes the keys.
              <div
                key={hit.href()}
                id={`${id}-${shown.indexOf(hit)}`}
                role="option"
                tabIndex={-1}
                aria-selected={hit === shown[active]}
                onClick={() => open(hit)}
              >
                <hit.icon />
                <span className="grow">{hit.text}</span> <span className="muted small">{hit.detail}</span>
              </div>
            ))}
          </div>
        ))}
      </div>
      <p role="status" className="muted small">
        {isBlank
          ? "↑ and ↓ choose, Enter opens, Esc closes."
          : statusOf(
              sources,
              groups.reduce((sum, { count }) => sum + count, 0),
            )}
      </p>
    </Dialog>
  );
}

/** A secret can be a hit twice: by its name, and by its keys. */
function choiceOf(hit: Hit | undefined): string {
  return hit === undefined ? "" : `${hit.href()} ${hit.detail}`;
}

function statusOf(sources: readonly Source[], count: number): string {
  if (sources.some(({ isLoading }) => isLoading)) return "Searching…";
  const partial = sources.filter(({ isComplete }) => !isComplete).map(({ title }) => title.toLowerCase());
  const found = `${count === 0 ? "No" : count.toLocaleString("en")} ${count > 1 ? "matches" : "match"}`;
  const gaps = partial.length === 0 ? "" : ` Not all ${partial.join(", ")} could be listed.`;
  return `${found} among the names that your token can list or that its rules give.${gaps}`;
}
