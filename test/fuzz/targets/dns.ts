import { type DecodedPacket, decode, encode } from "dns-packet";
import { compressNames } from "../../../agent/dns/compress-names.ts";
import { decodeAddresses } from "../../../agent/dns/decode-reply.ts";
import { decodeQuery, encodeResponse } from "../../../agent/dns/message.ts";
import { matchZone, parseName } from "../../../agent/dns/name.ts";
import { responseCode } from "../../../agent/dns/records.ts";
import { parseReverseName } from "../../../agent/dns/reverse.ts";
import { recorded } from "../samples.ts";
import { catchExpected, type Target } from "../target.ts";

/** Fuzzes client questions and recursor replies. The dns-packet package is the reference. */
export const target: Target = {
	bytesMax: 65_535,
	*samples() {
		for (const name of recorded("dns/scenarios", "name").slice(0, 100))
			yield catchExpected(
				() => encode({ type: "query", id: 1, flags: 0x100, questions: [{ type: "SRV", name }] }),
				() => true,
			) ?? "";

		const address = { type: "A", name: "web.service.consul", data: "10.0.0.1" } as const;
		const alias = { type: "CNAME", name: "www.example.com", data: "web.example.com" } as const;
		yield encode({ type: "response", id: 1, questions: [{ type: "A", name: alias.name }], answers: [alias, address] });

		const options = [{ code: 8, ip: "10.0.0.0", sourcePrefixLength: 8 }] as never;
		const edns = {
			type: "OPT",
			name: ".",
			udpPayloadSize: 4096,
			extendedRcode: 0,
			ednsVersion: 0,
			flags: 0,
			options,
		} as never;

		yield encode({ type: "query", id: 1, questions: [{ type: "A", name: address.name }], additionals: [edns] });
	},
	run(input, nextPass) {
		const decoded = decodeQuery(input);
		if (decoded.kind === "query") checkQuery(input, decoded.query);
		if (input.length < 12) return;
		nextPass();
		const addresses = decodeAddresses(input);
		nextPass();
		checkReply(input, addresses);
	},
};

/** The package is slow with large packets and large counts, so these are not compared. */
const comparedBytesMax = 1024;
const comparedCountMax = 16;

function reference(packet: Buffer): DecodedPacket | undefined {
	const isSlow =
		packet.length > comparedBytesMax || [4, 6, 8, 10].some((at) => packet.readUInt16BE(at) > comparedCountMax);
	if (isSlow) return undefined;
	return catchExpected(
		() => decode(packet),
		() => true,
	);
}

type Query = Extract<ReturnType<typeof decodeQuery>, { readonly kind: "query" }>["query"];

function checkQuery(input: Buffer, query: Query): void {
	const { question } = query;
	const expected = reference(input)?.questions?.[0]?.name;
	if (expected !== undefined && question.name !== (expected === "." ? "" : expected))
		throw new Error(`the name is ${question.name} instead of ${expected}`);

	const zone = matchZone(question.name, ["consul"]);
	if (zone !== undefined) parseName(zone.labels, question.type);
	parseReverseName(question.name);

	const empty = {
		authoritative: true,
		truncated: false,
		recursionAvailable: false,
		answers: [],
		authority: [],
		additional: [],
	};
	const reply = encodeResponse({ query, code: responseCode.NXDOMAIN, ...empty }, true);

	if (reply === undefined || decode(reply).id !== query.id) throw new Error("the reply cannot be read");
}

function checkReply(input: Buffer, addresses: ReturnType<typeof decodeAddresses>): void {
	const before = reference(input);
	const compressed = compressNames(Buffer.from(input));
	if (compressed.length > input.length) throw new Error("compression makes the reply larger");
	if (before === undefined) return;
	const expected = before.answers?.filter(({ type }) => type === "A" || type === "AAAA" || type === "CNAME");
	// The reference ignores the data length of most records, so it can find different records after them.
	const isComparable = addresses !== undefined && expected?.length === before.answers?.length;
	if (isComparable && JSON.stringify(addresses) !== JSON.stringify(expected)) throw new Error("the addresses differ");
	const after = decode(compressed);
	if (JSON.stringify(after.answers) !== JSON.stringify(before.answers))
		throw new Error("compression changes the reply");
}
