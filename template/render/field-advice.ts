import { nearest } from "../../lib/text/nearest.ts";

/** Returns advice for an unknown field: a suggested correction, or else the list of known fields. */
export function fieldAdvice(name: string, known: readonly string[]): string {
	const lowerName = name.toLowerCase();
	const isSame = (field: string) => field.toLowerCase() === lowerName;
	const isSummary = known.length <= 3 && known.includes("Name") && known.includes("Tags");

	const same = known.find(isSame);
	if (same !== undefined) return `did you mean ${same}?`;
	if (isSummary && ["Address", "Port", "HostPort", "ID", "ServiceMeta"].some(isSame))
		return "the elements of services have only Name and Tags; pass the name to service to get the instances";
	if (["HostPort", "SafeName"].some(isSame)) return 'only the elements of entriesFor have it, as in entriesFor "proxy"';

	// The HTTP API says Meta and ServicePort, where an instance has ServiceMeta and Port.
	const withoutService = (field: string) => field.toLowerCase().replace(/^service/, "");
	// A short name is near to unrelated ones, such as Host to Port.
	const candidates = name.length > 4 ? known : known.filter((field) => field[0]?.toLowerCase() === lowerName[0]);
	const suggestion = known.find((field) => withoutService(field) === withoutService(name)) ?? nearest(name, candidates);
	if (suggestion !== undefined) return `did you mean ${suggestion}?`;
	return `the available fields are ${known.join(", ")}; a field of an outer loop needs a variable, or ../ in Handlebars`;
}
