/**
 * Re-exports the XML parser, so that it can be loaded lazily on the first request to Route 53. A direct dynamic import
 * of this CommonJS package would lose its named exports in the bundle.
 */
export { parseXml, XmlError } from "@rgrove/parse-xml";
