/** The description of a block of a configuration, from which `docs/reference/configuration.md` is generated. */
export interface BlockDescription {
  /** The names of the blocks that lead to it, such as `storage.retry_join`. Empty for the top level. */
  readonly path: string;
  readonly title: string;
  readonly about?: string;
  /** A key of a nested block has dots. */
  readonly keys: Readonly<Record<string, string | readonly [description: string, preset: string]>>;
}
