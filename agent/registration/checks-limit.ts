import { DiscoError } from "../../lib/errors.ts";
import { foldedName, isObject, type Json } from "../../lib/json/index.ts";

/** Maximum number of checks in one HTTP registration. Processing more would block the event loop. */
const checksMax = 8_192;

/** Fails with `CHECK_INVALID` if a registration has too many checks. Called before the registration is decoded. */
export function enforceChecksLimit(registration: Json): void {
	let count = 0;
	for (const [name, value] of isObject(registration) ? registration : [])
		if (Array.isArray(value) && foldedName(name) === "checks") count += value.length;
	if (count <= checksMax) return;

	throw new DiscoError("CHECK_INVALID", `too many checks in one registration (${count}); send at most ${checksMax}`);
}
