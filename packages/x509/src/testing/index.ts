/** Documents of another CA, and readers of the package's own, for the tests of every package. */

export {
  CA,
  type Issued,
  newCertificate,
  newCrl,
  newEcKey,
  newOcspRequest,
  newOcspResponse,
  newRequest,
} from "./documents.ts";
export { type CrlContents, crlContents, derOf, extensionIds, lackedExtensions, ocspContents } from "./readers.ts";
