import { allOptions } from "../options/list.ts";
import { emptyContext } from "../options/option.ts";
import { type Claim, withWarning } from "../routes/labels.ts";
import { isPrivate } from "../routes/private-names.ts";

/**
 * The template fields that the built-in template has had from the start. If a user's template lacks one of them, it was
 * removed on purpose, so routes that use it are left alone.
 */
const originalFields =
	/^(?:Allow|Auth|Users|AuthBackend|AuthPath|Limit\w+|Use|Rewrite|Protocol|Headers|Sticky|Compress|HoldSeconds)$/;

/** A template without this field still applies the allow lists to the client, so its routes only get a warning. */
const relayField = "RelayAllow";

/**
 * Users can "eject" the built-in template to get a copy that they edit. A copy from an older version ignores newer
 * route options, which could leave a route unprotected.
 *
 * Returns a function that adapts claims (the instances' requests for routes), so that the template `text` can serve
 * them safely. A claim that needs a field which the template lacks is disabled, or only gets a warning if the field
 * does not affect access.
 */
export function adaptClaimsToTemplate(text: string, builtIn: string): (claims: readonly Claim[]) => readonly Claim[] {
	if (text.startsWith(builtIn)) return (claims) => claims;

	// Every word after a dot counts as a field that a template uses.
	const templateFields = new Set(text.match(/(?<=\.)\w+/g));
	const builtInFields = new Set(builtIn.match(/(?<=\.)\w+/g));
	const isMissing = (field: string) =>
		builtInFields.has(field) && !templateFields.has(field) && !originalFields.test(field);

	// One entry for each missing field, with its option and the JSON of the value that it has if the option is not set.
	const missingFields = allOptions.flatMap((option) =>
		Object.entries(option.fields?.(undefined, emptyContext) ?? {})
			.filter(([field]) => isMissing(field))
			.map(([field, value]) => ({ ...option, field, defaultJson: JSON.stringify(value) })),
	);
	const matchesExactPaths = templateFields.has("WholePath") || text.includes("txn.path,/?)");

	const adapt = (claim: Claim): Claim => {
		const { address, options, problem, redirectTo } = claim;
		if (address === undefined || problem !== undefined || redirectTo !== undefined) return claim;

		const unsupported = (feature: string) => ({
			...claim,
			problem: `the balancer's template does not support ${feature}; eject the template again`,
		});
		if (options.callers !== undefined && !templateFields.has("HasCallers")) return unsupported("callers");
		if (isPrivate({ address, options }) && !templateFields.has("PrivateNetworks")) return unsupported("private names");
		if (address.wholePath !== undefined && !matchesExactPaths) return unsupported("exact paths");

		let result = claim;
		for (const { key, fields, field, defaultJson, rejects, changesAccess, label } of missingFields) {
			if (options[key] === undefined) continue;
			const hasDefaultValue = JSON.stringify(fields?.(options[key], emptyContext)[field]) === defaultJson;
			if (hasDefaultValue) continue;

			const reason = `needs .${field}, which the balancer's template lacks; eject the template again`;
			if ((rejects || changesAccess) && field !== relayField) return { ...claim, problem: `its protection ${reason}` };
			result = withWarning(result, `${label === undefined ? "it" : `ROUTE_${label}`} ${reason}`);
		}

		return result;
	};

	return (claims) => claims.map(adapt);
}
