/** Returns the fields that have a value, so that the result can be spread over defaults. `null` is a value. */
export function omitUndefined<T extends object>(fields: { readonly [Name in keyof T]?: T[Name] | undefined }): T {
	return Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined)) as T;
}
