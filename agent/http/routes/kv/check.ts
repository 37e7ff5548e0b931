import { inSlices } from "../../../../lib/async/in-slices.ts";
import { DiscoError } from "../../../../lib/errors.ts";
import { decodeText } from "../../../../lib/text/index.ts";
import type { KvCheck } from "../../../../protocol/api/index.ts";
import { badRequest } from "../../handler/failures.ts";
import { json, type Reply } from "../../handler/reply.ts";
import type { ApiRequest, Context, Route } from "../../handler/route.ts";

/** Maximum size of the text to check, in bytes. */
const textBytesMax = 128 * 1024;
/** YAML has a lower limit, because its parser cannot pause while it builds a document. */
const yamlBytesMax = 64 * 1024;

/** `/v1/disco/kv-check` checks a value for syntax errors before it is written. */
export function discoKvCheckRoutes(valueBytesMax: number): readonly Route[] {
	return [
		{
			path: "/v1/disco/kv-check",
			about: {
				PUT: {
					summary: "Check JSON, YAML, HCL or TOML text for syntax errors, without storing it",
					query: ["as"],
					bodyType: "application/octet-stream",
				},
			},
			bodyBytesMax: Math.min(valueBytesMax, textBytesMax),
			methods: { PUT: { permission: "open", handle: check } },
		},
	];
}

async function check({ query, body }: ApiRequest, { clock }: Context): Promise<Reply> {
	// Load the parsers on first use, to keep them out of the agent's startup.
	const { findSyntaxError, syntaxes } = await import("./syntax/index.ts");
	const syntax = syntaxes.find((name) => name === query.first("as"));
	if (syntax === undefined)
		throw badRequest(
			`Invalid value for as: ${JSON.stringify(query.first("as") ?? "")}; expected one of ${syntaxes.join(", ")}`,
		);
	if (syntax === "yaml" && body.length > yamlBytesMax)
		throw new DiscoError("HTTP_TOO_LARGE", `YAML of more than ${yamlBytesMax} bytes cannot be checked`);

	const problem = await inSlices(findSyntaxError(decodeText(body, "the body"), syntax), clock);
	const errors = problem === undefined ? [] : [{ Line: problem.line, Column: problem.column, Message: problem.reason }];
	return json({ Errors: errors } satisfies KvCheck);
}
