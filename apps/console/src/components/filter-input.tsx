import type { ReactNode } from "react";
import { VERBATIM } from "./form.tsx";

interface FilterInputProps {
  readonly label: string;
  readonly value: string;
  readonly onChange: (value: string) => void;
}

export function FilterInput({ label, value, onChange }: FilterInputProps): ReactNode {
  return (
    <input
      {...VERBATIM}
      className="grow"
      type="search"
      aria-label={label}
      placeholder={label}
      value={value}
      onChange={({ target }) => onChange(target.value)}
    />
  );
}
