import { formatIpAddress } from "../../lib/net/ip-address.ts";
import type { DnsAnswer, DnsAnswerRecord, DnsQuestionType } from "../../protocol/api/index.ts";
import { type LookupContext, lookUp } from "./lookup.ts";
import { matchZone } from "./name.ts";
import { unlimitedRoom } from "./record-sizes.ts";
import { type DnsRecord, type RecordData, recordType } from "./records.ts";
import type { ResponderDependencies } from "./responder-dependencies.ts";
import { udpAnswersMax } from "./truncate.ts";

/**
 * Answers a DNS question about a name in the served domain, with the records as text instead of in wire format. The
 * name may omit the domain.
 */
export type ReadableLookup = (name: string, type: DnsQuestionType, token: string) => Promise<DnsAnswer>;

/** Maps each kind of lookup result to its DNS response code. */
const codes = {
	found: "NOERROR",
	empty: "NOERROR",
	"no-data": "NOERROR",
	"no-name": "NXDOMAIN",
	failed: "SERVFAIL",
} as const;

/** Returns a function that looks up names as the DNS server does, but with the permissions of a given token. */
export function createReadableLookup(deps: ResponderDependencies): ReadableLookup {
	return async (requestedName, type, token) => {
		const options = deps.options();
		const domains = [options.domain, options.altDomain];
		const bare = requestedName.replace(/\.$/, "");
		const name = matchZone(bare, domains) === undefined ? `${bare}.${options.domain}` : bare;
		const zone = matchZone(name, domains);

		const question = { Name: name, Type: type, UDPAnswerLimit: udpAnswersMax(options.udpAnswerLimit) };
		if (zone === undefined) return { ...question, Code: "NXDOMAIN", Answers: [], Additional: [] };

		const context: LookupContext = {
			endpoints: deps.endpoints,
			queries: deps.queries,
			options,
			domains,
			datacenter: deps.datacenter,
			token,
			random: deps.random,
			// Callers may only query the served domains, so the recursors are not used.
			resolveOutside: async () => [],
			hasEdns: true,
			room: unlimitedRoom,
			compat: deps.compat ?? false,
			onLeftOut: undefined,
			onUse: () => {},
		};

		const { kind, answers, additional } = await lookUp(name, zone, recordType[type], context);
		return {
			...question,
			Code: codes[kind],
			Answers: answers.map(recordJson),
			Additional: additional.map(recordJson),
		};
	};
}

function recordJson({ owner, ttlSeconds, data }: DnsRecord): DnsAnswerRecord {
	return { Name: owner, TTL: ttlSeconds, Type: data.kind, Data: formatRecordData(data) };
}

function formatRecordData(data: RecordData): string {
	switch (data.kind) {
		case "A":
		case "AAAA":
			return formatIpAddress({ version: data.kind === "A" ? 4 : 6, bytes: data.address });
		case "SRV":
			return `${data.priority} ${data.weight} ${data.port} ${data.target}.`;
		case "TXT":
			return data.texts.map((text) => JSON.stringify(Buffer.from(text).toString("utf8"))).join(" ");
		case "SOA":
			return `${data.primary}. ${data.mailbox}. ${data.serial}`;
		case "CNAME":
		case "NS":
		case "PTR":
			return `${data.target}.`;
	}
}
