import { isHttpStatus, type ReadResult } from "../../../client/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import type { KvPage, KvPageEntry } from "../../../protocol/api/index.ts";
import { requireArguments, simpleCommand } from "../../command.ts";
import { clientFlags, serverFlags, withClient } from "../../input/client-flags.ts";
import { keysBelow } from "../../input/hidden-entries.ts";
import { formatFlags, jsonText, wantsJson } from "../../output/format.ts";

const exitCodeNothingFound = 1;

export const kvSearch = simpleCommand({
	usage: "[options] WORD...",
	about: `Print the keys whose names contain all words. With -values, the words may also be in the value, and the matching line is
printed. The search is case-insensitive. The exit code is 1 if no key was found.`,
	examples: ["disco kv search smtp", "disco kv search -values -prefix=app/ smtp.example.com"],
	flags: {
		prefix: { kind: "string", usage: "Search only keys that begin with this prefix", placeholder: "prefix" },
		values: { kind: "bool", usage: "Also search the values" },
		...formatFlags,
		...serverFlags,
		...clientFlags,
	},
	// A search word may begin with a dash, so everything after the first word counts as an argument and not as an option.
	literal: () => true,
	async run({ values, rest }, io) {
		requireArguments(rest, 1, 100, "at least one WORD");
		const json = wantsJson(values.format);

		const found: KvPageEntry[] = [];
		await withClient(values, io, async (client, read, hidden) => {
			const options = { ...read, search: rest.join(" "), values: values.values === true };
			// Read page by page. `after` is the cursor, and is null after the last page.
			for (let after: string | null = ""; after !== null; ) {
				const page: ReadResult<KvPage> = await client.kv
					.page(values.prefix ?? "", { ...options, after })
					.catch(rethrowSearchError);
				found.push(...page.value.Entries);
				if (!json) for (const entry of page.value.Entries) io.stdout(formatEntry(entry));
				after = page.value.Next;
				if (after === null && found.length === 0) await hidden.refuse(page, keysBelow(values.prefix ?? ""));
			}
			return 0;
		});

		if (json) io.stdout(jsonText(found));
		return found.length === 0 ? exitCodeNothingFound : 0;
	},
});

function formatEntry({ Name, Line }: KvPageEntry): string {
	// Replace control characters in the value, because the terminal would interpret them.
	return `${Name}${Line === undefined ? "" : `: ${Line.replace(/\p{Cc}/gu, "\ufffd")}`}\n`;
}

/** Rethrows an error. A 404 means that the agent has no search endpoint, so it is replaced with an explanation. */
function rethrowSearchError(error: unknown): never {
	if (!isHttpStatus(error, 404)) throw error;
	throw new DiscoError("NOT_SUPPORTED", "this agent cannot search keys; list all names with kv get -keys");
}
