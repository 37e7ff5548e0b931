/** Adds a member to an object as `Object.fromEntries` does, so that `__proto__` is an ordinary key. */
export function setMember<Value>(object: Record<string, Value>, key: string, value: Value): void {
	if (key !== "__proto__") object[key] = value;
	else Object.defineProperty(object, key, { value, enumerable: true, writable: true, configurable: true });
}
