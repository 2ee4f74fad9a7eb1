/** A section of a page, as the search finds it. */
export interface Entry {
  /** The address in the site, with the anchor. */
  readonly id: string;
  /** The pages above, such as "Guides › Logins". */
  readonly place: string;
  readonly title: string;
  /** Empty for the text at the top of a page. */
  readonly heading: string;
  readonly text: string;
  /** Other words for the topic of a page, which readers do not see. Only the top of a page has them. */
  readonly keywords?: string;
}
