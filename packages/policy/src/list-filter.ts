/** `list_scan_response_keys_filter_path`: a Go template that names the path which decides whether a list shows a key. */
import { LogicalError } from "@strongroom/logical";
import {
  type Functions,
  fn,
  parseTemplate,
  renderText,
  Struct,
  type Template,
  TemplateError,
} from "@strongroom/template";
import { LIST_FILTER_KEY } from "./list-filter-key.ts";

const MAX_LENGTH = 1024;
/** A list renders the template once for each key. */
const LIMITS = { steps: 200, bytes: 128 * 1024 };

const FUNCTIONS: Functions<undefined> = {
  lowercase: fn(["string"], (_call, text) => text.toLowerCase()),
  uppercase: fn(["string"], (_call, text) => text.toUpperCase()),
  replace: fn(["string", "string", "string"], ({ budget }, find, replacement, text) =>
    text.replaceAll(find, () => {
      budget.spend(0, replacement.length);
      return replacement;
    }),
  ),
};

export class ListFilter {
  /** The template as written. */
  readonly text: string;
  readonly #template: Template<undefined>;

  /** Throws `LogicalError` if the template is invalid, or gives the same path for any key of `folder`. */
  constructor(text: string, folder: string) {
    if (text.length > MAX_LENGTH) throw invalid(`it is longer than ${MAX_LENGTH} characters`);
    this.text = text;
    this.#template = checked(() => parseTemplate(text, { functions: FUNCTIONS }));
    if (this.pathOf(folder, "first-key") === this.pathOf(folder, "other-key")) {
      throw invalid("its result must depend on {{ .key }}");
    }
  }

  /** Returns the path that decides about `key` in the list of `folder`. Throws `LogicalError` if the template fails. */
  pathOf(folder: string, key: string): string {
    const data = new Struct("entry", { path: folder, key });
    return checked(() => renderText(this.#template, data, { context: undefined, limits: LIMITS }));
  }
}

function checked<T>(work: () => T): T {
  try {
    return work();
  } catch (error) {
    throw error instanceof TemplateError ? invalid(error.reason) : error;
  }
}

function invalid(reason: string): LogicalError {
  return new LogicalError("invalid_request", `${LIST_FILTER_KEY} is invalid: ${reason}`);
}
