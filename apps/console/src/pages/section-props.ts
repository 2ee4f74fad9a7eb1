/** What the page of a section gets. */
export interface SectionProps {
  /** The decoded path below the section, such as `secret/app/` of `/ui/secrets/secret/app/`. */
  readonly path: string;
}
