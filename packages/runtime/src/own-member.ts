/** Returns the member of a name that came from outside: `constructor` must not match an inherited property. */
export function ownMember<T>(record: Readonly<Record<string, T>>, name: string): T | undefined {
  return Object.hasOwn(record, name) ? record[name] : undefined;
}
