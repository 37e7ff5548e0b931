import { shellWord } from "../lib/text/shell.ts";
import { explainTokenText, missingTokenText, uncheckedTokenText } from "../protocol/api/matched-texts.ts";

/** The accessor ID of the anonymous token, which applies to requests without a token. */
const anonymousAccessorId = "00000000-0000-0000-0000-000000000002";

/** Returns advice to append to an ACL denial message, or an empty string if no advice applies. */
export function aclDenialAdvice(denial: string): string {
	if (denial.includes(uncheckedTokenText)) return "";
	if (denial.includes("ACL not found"))
		return "; the token was deleted, has expired or never existed: use another token";

	const [, accessor, permission, name] =
		/token with AccessorID '([\w-]+)' lacks permission '(\w+:[\w-]+)'(?: on "(.*)")?/s.exec(denial) ?? [];
	if (accessor === undefined || permission === undefined) return "";
	if (accessor === anonymousAccessorId)
		return `; ${missingTokenText}: set CONSUL_HTTP_TOKEN_FILE, or (if you use disco-edge) run: disco login -docker`;

	const explainArguments = name === undefined ? permission : `${permission} ${shellWord(name)}`;
	return `; ${explainTokenText}, run: disco acl explain -accessor-id ${accessor} ${explainArguments}`;
}
