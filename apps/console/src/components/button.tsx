import { Eye, EyeOff, LoaderCircle, type LucideIcon } from "lucide-react";
import type { ComponentProps, ReactNode } from "react";
import { Link } from "wouter";
import type { Place } from "./layout.tsx";

interface ButtonProps extends ComponentProps<"button"> {
  readonly look?: "primary" | "danger" | "quiet" | undefined;
  readonly icon?: LucideIcon | undefined;
  /**
   * Shows a spinner and ignores clicks. The button keeps the focus, which a disabled one would lose. A button that can be busy,
   * or that submits a form, takes a double click as one, however soon its action ends.
   */
  readonly busy?: boolean;
  /** The name of a button that shows only its icon. */
  readonly label?: string | undefined;
}

export function Button({ look, icon: Icon, busy, label, children, ...rest }: ButtonProps): ReactNode {
  const isAction = busy !== undefined || rest.type === "submit";
  return (
    <button
      type="button"
      aria-label={label}
      title={label}
      aria-disabled={busy === true}
      {...rest}
      className={["button", look, rest.className].filter(Boolean).join(" ")}
      onClick={(event) => (busy || (isAction && event.detail > 1) ? event.preventDefault() : rest.onClick?.(event))}
    >
      {busy ? <LoaderCircle className="spinner" /> : Icon && <Icon />}
      {children}
    </button>
  );
}

/** The main button of a form. */
export function SubmitButton(props: ButtonProps): ReactNode {
  return <Button type="submit" look="primary" {...props} />;
}

type LinkButtonProps = Pick<ButtonProps, "look" | "icon" | "aria-label"> & Place & { readonly replace?: boolean };

/** A link to a page of the console that looks like a button. */
export function LinkButton({ look, icon: Icon, text, ...link }: LinkButtonProps): ReactNode {
  return (
    <Link {...link} className={look ? `button ${look}` : "button"}>
      {Icon && <Icon />}
      {text}
    </Link>
  );
}

/** Shows or hides the masked text that `name` names. */
export function RevealButton(props: { name: string; shown: boolean; onChange: (shown: boolean) => void }): ReactNode {
  const { name, shown, onChange } = props;
  const label = `${shown ? "Hide" : "Show"} ${name}`;
  return <Button look="quiet" icon={shown ? EyeOff : Eye} label={label} onClick={() => onChange(!shown)} />;
}
