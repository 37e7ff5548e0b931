import { isNamedPermission, permissionNames } from "../../../agent/security/policy/index.ts";
import type { AclExplainedList, AclExplainedNeed, AclExplainedRule, AclExplanation } from "../../../client/index.ts";
import { wrapText } from "../../../lib/terminal/wrap.ts";
import { quoteText } from "../../../lib/text/index.ts";
import { indentLines } from "./print.ts";

const partialResponseText = `The request is not denied, but the response omits the entries that the anonymous token may not read.
To see which ones, use a token with acl:read and -accessor-id=00000000-0000-0000-0000-000000000002.
`;

/**
 * Formats the result of `disco acl explain` as text. It has one section for each permission that the request needs (a
 * "need"), and one for each list in the response that is filtered by permissions. Lines that contain rules are never
 * wrapped, so that they can be pasted into a policy.
 */
export function formatExplanation(explanation: AclExplanation, width: number): string {
	const {
		Needs: needs,
		Lists: lists = [],
		Token: token,
		OtherError: otherError,
		Smallest: smallestPolicy,
	} = explanation;
	const parts = needs.map((need) => formatNeed(need, explanation.DefaultPolicy, width));
	parts.push(...lists.map(formatList));
	if (parts.length === 0 && otherError === undefined)
		parts.push(explanation.Partial === true ? partialResponseText : "Allowed: the request needs no permission\n");

	// If several permissions are denied, print one policy that allows them all. That is impossible if a rule blocks one
	// of them, because no additional rule can override it.
	const denied = needs.filter(({ Allowed }) => !Allowed);
	const canBeAllowed = denied.every(({ Blocking }) => Blocking.length === 0);
	if (denied.length > 1 && canBeAllowed && smallestPolicy !== "")
		parts.push(`Everything is allowed with\n${indentRules(smallestPolicy)}`);

	if (otherError !== undefined) {
		const when = parts.length === 0 ? "before its permissions are checked" : "for another reason";
		parts.push(`The request would fail ${when}: ${otherError}\n`);
	}

	if (token !== undefined) {
		const description = token.Description === "" ? "" : ` ${quoteText(token.Description)}`;
		parts.push(`Token ${token.AccessorID}${description}\n`);
	}

	return parts.join("\n");
}

/** Describes how much of a list response a token can see. */
function formatList({
	Permission: name,
	Shown: shown,
	Hidden: hidden,
	HiddenNames: names = [],
}: AclExplainedList): string {
	const permission = permissionNames.get(name);
	if (permission !== undefined && !isNamedPermission(permission))
		return `Parts of the response are hidden without ${name}\n`;

	const title = names.length < hidden ? "Some of the hidden entries" : "Hidden";
	const hiddenText = names.length === 0 ? "" : `\n${title}\n${names.map((each) => `  ${quoteText(each)}\n`).join("")}`;
	return `Entries with ${name}: ${shown} shown, ${hidden} hidden\n${hiddenText}`;
}

/**
 * Formats the decision for one permission: the rule that decided it, the rules that were overruled, and how to allow it
 * if it was denied.
 */
function formatNeed(need: AclExplainedNeed, defaultPolicy: string, width: number): string {
	const formatRule = (each: AclExplainedRule, reason = "") => {
		const location = wrapText(`${each.Policy}, line ${each.Line}${reason}`, { indent: "    ", width });
		return `  ${each.Text}\n${location}`;
	};

	const permission = permissionNames.get(need.Permission);
	const nameSuffix = permission === undefined || isNamedPermission(permission) ? ` on ${quoteText(need.Name)}` : "";
	const lines = [`${need.Allowed ? "Allowed" : "Denied"}: ${need.Permission}${nameSuffix}\n`];
	// An empty default policy means that the agent is Consul's, which reports only whether the permission is granted.
	if (defaultPolicy === "") return lines.join("");

	lines.push("\nDecided by\n");
	if (need.Rule !== null) lines.push(formatRule(need.Rule));
	else lines.push(`  the default policy, ${defaultPolicy}, because no rule matches\n`);

	if (need.Overruled.length > 0) {
		lines.push("\nOverruled\n", ...need.Overruled.map((each) => formatRule(each, `: ${each.Reason}`)));
	}
	if (need.TooNarrow !== null) {
		const [resource = ""] = need.TooNarrow.Text.split(" ");
		const cause = `${resource} covers only the exact name; ${resource}_prefix covers every name that begins with it`;
		lines.push("\nDoes not match\n", formatRule(need.TooNarrow, `: ${cause}`));
	}

	if (need.Missing !== "") lines.push("\nAllowed with\n", indentRules(need.Missing));
	if (need.Blocking.length > 0) {
		lines.push(
			"\nChange these rules first, because no other rule can override them\n",
			...need.Blocking.map((each) => formatRule(each)),
		);
	}

	return lines.join("");
}

function indentRules(rules: string): string {
	return indentLines(`${rules}\n`, "  ");
}
