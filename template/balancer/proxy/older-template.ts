import { allOptions } from "../options/list.ts";
import { emptyContext } from "../options/option.ts";
import { type Claim, withWarning } from "../routes/labels.ts";
import { isPrivate, privateNetworks } from "../routes/private-names.ts";
import { withPathsBelow } from "../routes/traefik-origins.ts";

/** Every ejected template originally had these fields, so if one is missing, it was removed on purpose. */
const originalFields =
	/^(?:Allow|Auth|Users|AuthBackend|AuthPath|Limit\w+|Use|Rewrite|Protocol|Headers|Sticky|Compress|HoldSeconds)$/;

/**
 * Returns a function that adapts claims, so that the template `text` can serve them safely. If the template lacks a
 * field that the built-in one uses, claims that need the field are refused, or only get a warning if the field protects
 * nothing. If the template does not support private names, those get an allow list.
 */
export function adaptClaimsToTemplate(text: string, builtIn: string): (claims: readonly Claim[]) => readonly Claim[] {
	if (text.startsWith(builtIn)) return (claims) => claims;

	const [known, wanted] = [new Set(text.match(/(?<=\.)\w+/g)), new Set(builtIn.match(/(?<=\.)\w+/g))];
	const ignored = allOptions.flatMap((option) =>
		Object.entries(option.fields?.(undefined, emptyContext) ?? {})
			.filter(([field]) => wanted.has(field) && !known.has(field) && !originalFields.test(field))
			.map(([field, usual]) => ({ ...option, field, usual: JSON.stringify(usual) })),
	);
	const allow = known.has("PrivateNetworks") ? undefined : [privateNetworks({})];

	const adapt = (claim: Claim): Claim => {
		const { address, options, problem, redirectTo } = claim;
		if (address === undefined || problem !== undefined || redirectTo !== undefined) return claim;
		if (options.callers !== undefined && !known.has("HasCallers"))
			return { ...claim, problem: "the balancer's template does not support callers; eject the template again" };

		let result = allow && isPrivate({ address, options }) ? { ...claim, options: { ...options, allow } } : claim;
		for (const { key, fields, field, usual, refuses, changesAccess, label } of ignored) {
			if (options[key] === undefined || JSON.stringify(fields?.(options[key], emptyContext)[field]) === usual) continue;
			const reason = `needs .${field}, which the balancer's template lacks; eject the template again`;
			if (refuses || changesAccess) return { ...claim, problem: `its protection ${reason}` };
			result = withWarning(result, `${label === undefined ? "it" : `ROUTE_${label}`} ${reason}`);
		}

		return result;
	};

	const knowsWholePaths = known.has("WholePath") || text.includes("txn.path,/?)");
	return (claims) => (knowsWholePaths ? claims : claims.map(withPathsBelow)).map(adapt);
}
