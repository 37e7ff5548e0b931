import type { DnsAnswer, DnsQuestionType } from "../../../protocol/api/index.ts";
import { badRequest } from "../handler/failures.ts";
import type { DnsLookup } from "../handler/options.ts";
import { json } from "../handler/reply.ts";
import type { ApiRequest, Route } from "../handler/route.ts";

const recordTypes: readonly DnsQuestionType[] = ["A", "AAAA", "ANY", "SRV", "TXT"];

/**
 * `/v1/disco/dns/NAME`: returns the answer that this agent's DNS server would give, so that people can see what clients
 * receive.
 */
export function dnsRoutes(lookUp: DnsLookup | undefined): readonly Route[] {
	const handle = async ({ item, query, token }: ApiRequest) => {
		if (item === "") throw badRequest("Missing name");

		const requestedType = (query.first("type") || "A").toUpperCase();
		const type = recordTypes.find((each) => each === requestedType);
		if (type === undefined)
			throw badRequest(
				`Invalid value for type: ${JSON.stringify(requestedType)}; expected one of ${recordTypes.join(", ")}`,
			);

		if (lookUp === undefined) throw badRequest("this agent has no DNS server");
		return json(responseJson(await lookUp(item, type, token)));
	};

	return [
		{
			path: "/v1/disco/dns/",
			about: { GET: { summary: "Look up a name as the agent's DNS server does", item: "name", query: ["type"] } },
			// No permission is checked here, because the lookup passes the token to the endpoints that it reads from.
			methods: { GET: { permission: "filtered", handle } },
		},
	];
}

function responseJson({ Answers: answers, Additional: additional, ...question }: DnsAnswer) {
	const copy = (records: DnsAnswer["Answers"]) => records.map((record) => ({ ...record }));
	return { ...question, Answers: copy(answers), Additional: copy(additional) };
}
