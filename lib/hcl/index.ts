/**
 * Reads configuration files. `parseConfig` turns HCL 1 and JSON into the same tree with positions, and `decodeObject`
 * turns that tree into typed values, using a table of known keys. All functions are pure.
 */
export { ConfigError, type Cursor, createCursor, describeNext } from "./cursor.ts";
export { parseHcl, readHcl } from "./hcl.ts";
export { parseJsonConfig } from "./json.ts";
export { type ConfigEntry, type ConfigNode, type ConfigObject, type Position, plainValue } from "./node.ts";
export { parseConfig, readConfig, readLenientConfig } from "./parse.ts";
export { type Decoded, decodeObject, type Field, type Fields, field, invalidValue, isConfigError } from "./schema.ts";
export { ignoredTransportKeys, normalizeToolFile, tunesGoClient } from "./tool-file.ts";
