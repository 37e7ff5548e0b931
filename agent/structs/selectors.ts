import type { Fields, Selectors } from "./fields.ts";

/**
 * Returns the fields that a filter can select. They match those of Consul 1.14, so they include the fields that disco
 * does not store (`unused`), but not the fields that later versions added (`isNewer`).
 */
export function recordSelectors(fields: Fields): Selectors {
	return Object.fromEntries(
		Object.values(fields).flatMap(({ name, form: { selector }, isNewer }) =>
			selector === undefined || isNewer === true ? [] : [[name, selector]],
		),
	);
}
