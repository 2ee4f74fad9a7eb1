/** The configuration of a method that calls another system between reading it and granting a token. */
import { type RequestContext, SingleRow } from "@strongroom/logical";

/** `path` is that of both the row and its endpoint. */
export function configRow<T extends object>(path: string): SingleRow<T> {
  return new SingleRow({ path, version: 1, missing: `the auth method is not configured: write its ${path} first` });
}

/** Whether the settings have changed since a login was prepared with them, as its `config`. */
export function isStale<T extends object>(row: SingleRow<T>, { storage, prepared }: RequestContext): boolean {
  return row.differsFrom(storage, (prepared as { readonly config: T }).config);
}
