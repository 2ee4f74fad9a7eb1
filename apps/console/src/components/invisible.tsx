/** Points out the characters of a name, key or value that cannot be seen. */
import { TriangleAlert } from "lucide-react";
import type { ReactNode } from "react";
import { invisibleIn, piecesOf } from "../api/invisible.ts";
import "./invisible.css";

/** The most characters that one text draws; a binary value may have thousands. */
const MAX_PIECES = 400;

interface InvisibleNoteProps {
  readonly text: string;
  /** The subject of the sentence, such as "The key". */
  readonly label?: string;
  /** Offers a button that removes them. */
  readonly onRemove?: () => void;
}

/** Says which invisible characters a text has, or renders nothing. It shows no other part of the text. */
export function InvisibleNote({ text, label = "This", onRemove }: InvisibleNoteProps): ReactNode {
  const found = invisibleIn(text);
  if (found === "") return null;
  return (
    <p role="status" className="invisible-note small">
      <TriangleAlert />
      <span>
        {`${label} has ${found}. `}
        {onRemove && (
          <button type="button" aria-label="Remove invisible characters" onClick={onRemove}>
            Remove
          </button>
        )}
      </span>
    </p>
  );
}

/** Renders a text with a mark in place of each invisible character. */
export function Visible({ text }: { readonly text: string }): ReactNode {
  const pieces = piecesOf(text);
  const rest = pieces.slice(MAX_PIECES).map((piece) => piece.text);
  return (
    <>
      {pieces.slice(0, MAX_PIECES).map(({ text: part, name }, index) =>
        name === undefined ? (
          part
        ) : (
          // The style sheet draws the name, so a selection copies the character itself.
          // biome-ignore lint/suspicious/noArrayIndexKey: the pieces have no identity but their place.
          <span key={index} role="img" className="invisible-mark" aria-label={name}>
            <span>{part}</span>
          </span>
        ),
      )}
      {rest.join("")}
    </>
  );
}

export function KeyName({ name }: { readonly name: string }): ReactNode {
  return (
    <code>
      <Visible text={name} />
    </code>
  );
}
