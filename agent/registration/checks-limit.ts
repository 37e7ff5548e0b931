import { DiscoError } from "../../lib/errors.ts";
import { foldedName, isObject, type Json } from "../../lib/json/index.ts";

/** Maximum number of checks in one registration over HTTP. Completing more of them would block the event loop. */
const checksMax = 8_192;

/** Fails with `CHECK_INVALID` if a registration that is not decoded yet has too many checks. */
export function requireFewChecks(registration: Json): void {
	let count = 0;
	for (const [name, value] of isObject(registration) ? registration : [])
		if (Array.isArray(value) && foldedName(name) === "checks") count += value.length;
	if (count <= checksMax) return;
	throw new DiscoError("CHECK_INVALID", `${count} checks are too many for one registration; send at most ${checksMax}`);
}
