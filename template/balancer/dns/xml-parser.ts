/**
 * This module is loaded on the first request to Route 53. It exists because a direct dynamic import of this CommonJS
 * package would lose its named exports in the bundle.
 */
export { parseXml, XmlError } from "@rgrove/parse-xml";
