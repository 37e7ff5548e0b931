import type { Fields, Selectors } from "./fields.ts";

/**
 * Returns the fields that a filter can select. As in Consul 1.14, this includes unused fields, but not fields from
 * newer versions.
 */
export function recordSelectors(fields: Fields): Selectors {
	return Object.fromEntries(
		Object.values(fields).flatMap(({ name, form: { selector }, isNewer }) =>
			selector === undefined || isNewer === true ? [] : [[name, selector]],
		),
	);
}
