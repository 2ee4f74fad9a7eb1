/** Names of HTTP headers in settings. */
import { invalid } from "@strongroom/logical";

/** A token of RFC 9110 §5.6.2. */
const NAME = /^[A-Za-z0-9!#$%&'*+.^_`|~-]{1,128}$/;

/** The name with a capital at the start of each word, such as `X-Team`. Throws `LogicalError` if it is invalid. */
export function canonicalHeaderName(text: string | undefined): string {
  if (text === undefined || !NAME.test(text)) throw invalid("this is not a valid header name");
  return text.toLowerCase().replace(/(?:^|-)[a-z]/g, (start) => start.toUpperCase());
}
