import { formatRule, suggestedPolicy } from "../../../agent/security/policy/index.ts";
import type { AclToken, AclTokenUses } from "../../../client/index.ts";
import { requireArguments, simpleCommand } from "../../command.ts";
import { serverFlags, withClient } from "../../input/client-flags.ts";
import { formatFlags, jsonText, wantsJson } from "../../output/format.ts";
import { resolveAccessorId } from "./find.ts";

export const aclSuggest = simpleCommand({
	usage: "[options]",
	about: `Print a policy for each token whose requests are not yet allowed by any rule. Servers and agents record such requests while acl.default_policy is
allow, and in stage "counted" of disco cluster secure. In that stage, they also record which machine sent each request. Once the tokens have these policies, you can set the default policy to deny.

The policies allow what was observed since the agents started, and similar names: other keys under the same prefix, and all services if there were many. Review
the policies before you create them.`,
	examples: ["disco acl suggest", "disco acl suggest -accessor-id 7090591a > web.hcl"],
	flags: {
		"accessor-id": {
			kind: "string",
			usage: "Print only the policy of this token; use anonymous for requests without a token",
			placeholder: "id",
			aliases: ["accessor", "id"],
		},
		...formatFlags,
		...serverFlags,
	},
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 0, "options only");
		const json = wantsJson(values.format);

		const { uses, tokens } = await withClient(values, io, async (client) => {
			const idOrPrefix = values["accessor-id"];
			const selectedId = idOrPrefix === undefined ? undefined : await resolveAccessorId(client, idOrPrefix);
			return {
				uses: (await client.acl.uses()).filter(({ AccessorID: id }) => selectedId === undefined || id === selectedId),
				tokens: new Map((await client.acl.tokens()).value.map((token) => [token.AccessorID, token])),
			};
		});

		// Skip tokens that have been deleted since their requests were recorded.
		const suggestions = uses
			.filter(({ AccessorID: id }) => tokens.has(id))
			.map((tokenUses) => buildSuggestion(tokenUses, tokens));
		if (json) io.stdout(jsonText(suggestions));
		else if (suggestions.length > 0) io.stdout(suggestions.map(formatSuggestion).join("\n"));
		else io.stderr("No token needs another rule for the requests that the agents have observed\n");
		return 0;
	},
});

interface Suggestion {
	readonly AccessorID: string;
	readonly Address?: string;
	readonly Description: string;
	readonly Rules: string;
}

function buildSuggestion(
	{ AccessorID, Address, Uses }: AclTokenUses,
	tokens: ReadonlyMap<string, AclToken>,
): Suggestion {
	const uses = Uses.map(({ Permission, Names, HasMore }) => ({
		permission: Permission,
		names: Names,
		hasMore: HasMore,
	}));
	const Rules = suggestedPolicy(uses).map(formatRule).join("\n");
	const Description = tokens.get(AccessorID)?.Description ?? "";
	return { AccessorID, ...(Address === undefined ? {} : { Address }), Description, Rules };
}

/** Formats a policy as HCL. The token is named in a comment, so that the output can be used as a policy file. */
function formatSuggestion({
	AccessorID: id,
	Address: address,
	Description: description,
	Rules: rules,
}: Suggestion): string {
	const tokenComment = `# ${id} ${description.replaceAll(/\s+/g, " ")}`.trimEnd();
	const origin = address === undefined ? "" : `, from ${address}`;
	return `${tokenComment}${origin}\n${rules}\n`;
}
