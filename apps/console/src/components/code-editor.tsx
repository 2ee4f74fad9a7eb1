/** An editor for policies and JSON. It is large, so pages load it with `lazy`. */
import { defaultKeymap, history, historyKeymap } from "@codemirror/commands";
import { HighlightStyle, StreamLanguage, syntaxHighlighting } from "@codemirror/language";
import { lintGutter, setDiagnostics } from "@codemirror/lint";
import { openSearchPanel, search, searchKeymap } from "@codemirror/search";
import { EditorState } from "@codemirror/state";
import { EditorView, keymap, lineNumbers } from "@codemirror/view";
import { tags } from "@lezer/highlight";
import { Search } from "lucide-react";
import { type ReactNode, useEffect, useEffectEvent, useRef } from "react";
import { Button } from "./button.tsx";

export interface Problem {
  readonly line: number;
  readonly message: string;
}

interface CodeEditorProps {
  readonly label: string;
  readonly value: string;
  /** Without it the text is read-only. */
  readonly onChange?: ((value: string) => void) | undefined;
  readonly problem?: Problem | undefined;
  /** A line to scroll to and select. */
  readonly line?: number;
}

/** The editor renders only the lines near the window, so the browser's search may miss some of a longer text. */
const SHORT_LINES = 25;

/** The tokens that HCL and JSON share. */
const language = StreamLanguage.define({
  token(stream) {
    if (stream.match(/^(?:#|\/\/).*/)) return "comment";
    if (stream.match(/^"(?:[^"\\]|\\.)*"?/)) return stream.match(/^\s*:/, false) ? "propertyName" : "string";
    if (stream.match(/^(?:-?\d[\w+.-]*|(?:true|false|null)\b)/)) return "number";
    if (stream.match(/^\w+/)) return "propertyName";
    stream.next();
    return null;
  },
});

const colors = HighlightStyle.define([
  { tag: tags.comment, color: "var(--muted)" },
  { tag: tags.string, color: "var(--good)" },
  { tag: tags.number, color: "var(--warn)" },
  { tag: tags.propertyName, color: "var(--accent)" },
]);

const theme = EditorView.theme({
  "&": { border: "1px solid var(--line-strong)", borderRadius: "0.45rem", background: "var(--surface)" },
  "&.cm-focused": { outline: "2px solid var(--accent)", outlineOffset: "-1px" },
  ".cm-scroller": { font: "0.8125rem/1.65 var(--mono)", borderRadius: "inherit" },
  ".cm-content": { minHeight: "14rem", paddingBlock: "0.5rem", caretColor: "var(--text)" },
  ".cm-gutters": { border: "0", background: "var(--sunken)", color: "var(--muted)" },
  ".cm-tooltip": { border: "1px solid var(--line-strong)", background: "var(--surface)" },
  ".cm-panels": {
    borderColor: "var(--line)",
    borderRadius: "0.45rem 0.45rem 0 0",
    background: "var(--sunken)",
    color: "inherit",
    zIndex: "4",
  },
  ".cm-panel.cm-search": { padding: "0.4rem 2rem 0.4rem 0.6rem" },
  ".cm-panel.cm-search label": { display: "inline-flex", alignItems: "center", verticalAlign: "middle" },
  ".cm-panel.cm-search [name=close]": { padding: "0.4rem 0.6rem", color: "inherit" },
  ".cm-panel .cm-textfield, .cm-panel .cm-button": {
    width: "auto",
    minHeight: "1.875rem",
    border: "1px solid var(--line-strong)",
    borderRadius: "0.45rem",
    background: "var(--surface)",
    fontSize: "0.8125rem",
  },
  ".cm-content .cm-searchMatch": { background: "var(--warn-soft)" },
  ".cm-content .cm-searchMatch-selected": { outline: "2px solid var(--warn)" },
});

export default function CodeEditor({ label, value, onChange, problem, line = 0 }: CodeEditorProps): ReactNode {
  const host = useRef<HTMLDivElement>(null);
  const editor = useRef<EditorView>(undefined);
  const isReadOnly = onChange === undefined;
  const initial = useEffectEvent(() => value);
  const changed = useEffectEvent((text: string) => text !== value && onChange?.(text));

  useEffect(() => {
    const view = new EditorView({
      doc: initial(),
      extensions: [
        [lineNumbers(), lintGutter(), history(), search({ top: true })],
        keymap.of([...defaultKeymap, ...historyKeymap, ...searchKeymap]),
        [language, syntaxHighlighting(colors), theme, EditorView.lineWrapping],
        EditorState.readOnly.of(isReadOnly),
        EditorView.contentAttributes.of({ "aria-label": label, tabindex: "0" }),
        EditorView.updateListener.of(({ docChanged, state }) => docChanged && changed(state.doc.toString())),
      ],
    });
    host.current?.append(view.dom);
    editor.current = view;
    return () => view.destroy();
  }, [label, isReadOnly]);

  useEffect(() => {
    const view = editor.current;
    if (view === undefined || view.state.doc.eq(view.state.toText(value))) return;
    view.dispatch({ changes: { from: 0, to: view.state.doc.length, insert: value } });
  }, [value]);

  useEffect(() => {
    const view = editor.current;
    if (view === undefined) return;
    const marks = problem
      ? [{ ...rangeOf(view, problem.line), severity: "error" as const, message: problem.message }]
      : [];
    view.dispatch(setDiagnostics(view.state, marks));
  }, [problem]);

  useEffect(() => {
    const view = editor.current;
    if (view === undefined || line < 1) return;
    const { from, to } = rangeOf(view, line);
    view.dispatch({ selection: { anchor: from, head: to }, scrollIntoView: true });
    view.focus();
  }, [line]);

  const isLong = value.split("\n", SHORT_LINES + 1).length > SHORT_LINES;
  useEffect(() => {
    if (!isLong) return undefined;
    const onKey = (event: KeyboardEvent): void => {
      const isFind = event.key === "f" && (event.ctrlKey || event.metaKey) && !event.defaultPrevented;
      if (!isFind || editor.current === undefined || document.querySelector("[role=dialog]")) return;
      event.preventDefault();
      openSearchPanel(editor.current);
    };
    addEventListener("keydown", onKey);
    return () => removeEventListener("keydown", onKey);
  }, [isLong]);

  return (
    <div className="stack tight">
      {isLong && (
        <div className="row end">
          <Button look="quiet" icon={Search} onClick={() => editor.current && openSearchPanel(editor.current)}>
            Find in the text
          </Button>
        </div>
      )}
      <div ref={host} />
    </div>
  );
}

function rangeOf({ state: { doc } }: EditorView, line: number): { from: number; to: number } {
  const { from, to } = doc.line(Math.max(1, Math.min(line, doc.lines)));
  return { from, to };
}
