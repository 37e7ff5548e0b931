import type { YamlScalar } from "./scalar.ts";

/**
 * A parsed YAML value. Integers are `bigint` and floats are `number`, so that `8` and `8.0` differ and long integers
 * keep all their digits.
 */
export type YamlValue = YamlScalar | readonly YamlValue[] | YamlMap;
export interface YamlMap extends ReadonlyMap<YamlScalar, YamlValue> {}
