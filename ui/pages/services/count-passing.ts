import { pluralize } from "../../words.ts";

/** Counts an instance's passing checks. The page lists its node's checks only if they fail, so the text names them. */
export function countPassing(checks: readonly { readonly ServiceID: string; readonly Status: string }[]): string {
	const passing = checks.filter(({ Status }) => Status === "passing").length;
	const ofNode = checks.filter(({ ServiceID }) => ServiceID === "").length;
	const count = `${passing} of ${pluralize(checks.length, "check")}`;
	return ofNode === 0 ? count : `${count} (${checks.length - ofNode} of its own, and ${ofNode} of its node)`;
}
