/**
 * Reads and writes YAML the way Go's yaml library does, which consul-template, Docker Compose and others use.
 *
 * We have our own parser because the `yaml` package is many times slower on large files, and because `js-yaml` 5
 * rejects lists and strings that end in the same column as their key, which is common in Compose files.
 */
export { YamlError } from "./error.ts";
export { type PlainYaml, plainYaml } from "./plain.ts";
export { readYaml, readYamlDocuments, type YamlOptions } from "./read.ts";
export type { YamlRules, YamlScalar } from "./scalar.ts";
export type { YamlMap, YamlValue } from "./values.ts";
