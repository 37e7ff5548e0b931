import { createSocket } from "node:dgram";
import { isIP } from "node:net";
import { type Answer, type DecodedPacket, decode, encode, type RecordType } from "dns-packet";
import type { Client } from "../../client/index.ts";
import { fallbackOnFailure } from "../../lib/async/fallback-on-failure.ts";
import { DiscoError, errorMessage } from "../../lib/errors.ts";
import { formatColumns, oneLine } from "../../lib/terminal/columns.ts";
import { outputWidth, wrapText } from "../../lib/terminal/wrap.ts";
import type { ServiceEntry } from "../../protocol/api/index.ts";
import { containerAddressTag } from "../../protocol/catalog/container-instances.ts";
import { extractCause } from "../../status/service-rows.ts";
import { requireArguments, simpleCommand } from "../command.ts";
import { clientFlags, withClient } from "../input/client-flags.ts";
import { allNodes, type HiddenEntries, named } from "../input/hidden-entries.ts";
import { describeMissingService } from "../output/unknown-service.ts";

/**
 * Queries the agent's DNS server as a client would, and explains for each instance why it is or is not in the answer.
 */
export const dns = simpleCommand({
	usage: "[options] NAME [TYPE]",
	about:
		"Query the agent's DNS server and explain the answer: which instances it contains, and why others are missing. " +
		"A NAME without a dot is a service (NAME.service.consul). The default TYPE is A.",
	examples: ["disco dns web", "disco dns web SRV", "disco dns -server=127.0.0.1:53 web.service.consul"],
	flags: {
		server: { kind: "string", usage: "DNS server to query (default: the agent's)", placeholder: "host:port" },
		edns: { kind: "int", usage: "Largest UDP answer to accept (EDNS)", placeholder: "bytes" },
		...clientFlags,
	},
	async run({ values, rest }, io) {
		requireArguments(rest, 1, 2, "a NAME and an optional TYPE");
		const [nameArgument = "", typeArgument = "A"] = rest;
		const type = parseQueryType(typeArgument);

		return withClient(values, io, async (client, _read, hidden) => {
			const config = await readDnsConfig(client);
			const name = nameArgument.includes(".") ? nameArgument : `${nameArgument}.service.${config.domain}`;
			const server = values.server === undefined ? config.server : parseServer(values.server);
			const reply = await sendQuery(server, name, type, values.edns);

			io.stdout(formatReply(name, type, server, reply));
			io.stdout(await explainAnswer(client, name, reply, { config, width: outputWidth(io), hidden }));
			return responseCode(reply) === "NOERROR" ? 0 : 1;
		});
	},
});

const queryTypes: readonly RecordType[] = ["A", "AAAA", "CNAME", "MX", "NS", "PTR", "SOA", "SRV", "TXT"];

/** Parses the query type. `ANY` is accepted too, although dns-packet's `RecordType` does not include it. */
function parseQueryType(text: string): RecordType {
	const type = text.toUpperCase();
	if (type === "ANY" || queryTypes.some((known) => known === type)) return type as RecordType;
	throw new DiscoError(
		"ARGUMENT_INVALID",
		`invalid TYPE "${text}"; expected one of ${[...queryTypes, "ANY"].join(", ")}`,
	);
}

interface Server {
	readonly host: string;
	readonly port: number;
}

interface DnsConfig {
	readonly server: Server;
	readonly domain: string;
	readonly onlyPassing: boolean;
	readonly udpAnswerLimit: number;
}

/** The address to query if the agent listens on all interfaces. */
const loopbackForWildcard: Readonly<Record<string, string>> = { "0.0.0.0": "127.0.0.1", "::": "::1", "[::]": "::1" };

async function readDnsConfig(client: Client): Promise<DnsConfig> {
	const debugConfig = (await client.agent.self())["DebugConfig"] as Readonly<Record<string, unknown>> | undefined;
	const addresses = Array.isArray(debugConfig?.["DNSAddrs"]) ? debugConfig["DNSAddrs"] : [];
	const [address] = addresses.flatMap((each) => (typeof each === "string" ? [each.replace(/^\w+:\/\//, "")] : []));
	const { host, port } = parseServer(address ?? "127.0.0.1:8600");
	return {
		server: { host: loopbackForWildcard[host] ?? host, port },
		domain: String(debugConfig?.["DNSDomain"] ?? "consul").replace(/\.$/, ""),
		onlyPassing: debugConfig?.["DNSOnlyPassing"] === true,
		udpAnswerLimit: typeof debugConfig?.["DNSUDPAnswerLimit"] === "number" ? debugConfig["DNSUDPAnswerLimit"] : 3,
	};
}

/** Parses `IP`, `IP:PORT` or `[IPV6]:PORT`, where `localhost` stands for 127.0.0.1. The default port is 53. */
function parseServer(text: string): Server {
	const normalized = text.replace(/^\[(.+)\]/, "$1").replace(/^localhost(?=:|$)/, "127.0.0.1");
	const parts = /^(.+?)(?::(\d{1,5}))?$/.exec(normalized);

	// The last group of a bare IPv6 address must not be mistaken for a port.
	const isBareIp = isIP(text) !== 0;
	const ip = isBareIp ? text : parts?.[1];
	const port = !isBareIp && parts?.[2] !== undefined ? Number(parts[2]) : 53;

	if (ip === undefined || isIP(ip) === 0 || port < 1 || port > 65_535) {
		throw new DiscoError(
			"ARGUMENT_INVALID",
			`-server: "${text}" is not an IP address with a port, such as 127.0.0.1:8600`,
		);
	}
	return { host: ip, port };
}

/**
 * A decoded DNS reply. `rcode` is added here because dns-packet returns it, but leaves it out of its type declarations.
 */
type Reply = DecodedPacket & { readonly rcode?: string; readonly sizeBytes: number; readonly elapsedMs: number };

const timeoutMs = 5_000;
const recursionDesiredFlag = 0x0100;
const headerBytes = 12;

function sendQuery({ host, port }: Server, name: string, type: string, ednsBytes: number | undefined): Promise<Reply> {
	const id = 1 + Math.floor(Math.random() * 65_535);
	const additionals: Answer[] =
		ednsBytes === undefined
			? []
			: [
					{
						type: "OPT",
						name: ".",
						udpPayloadSize: ednsBytes,
						extendedRcode: 0,
						ednsVersion: 0,
						flags: 0,
						flag_do: false,
						options: [],
					},
				];
	const packet = encode({
		type: "query",
		id,
		flags: recursionDesiredFlag,
		questions: [{ type: type as RecordType, name }],
		additionals,
	});

	const startMs = performance.now();
	return new Promise((resolve, reject) => {
		const socket = createSocket(isIP(host) === 6 ? "udp6" : "udp4");
		const finish = (error: Error | undefined, reply?: Buffer) => {
			clearTimeout(timer);
			socket.close();
			if (reply === undefined) {
				reject(error ?? new Error("closed"));
				return;
			}
			try {
				resolve({ ...decode(reply), sizeBytes: reply.length, elapsedMs: performance.now() - startMs });
			} catch (cause) {
				reject(new DiscoError("DNS_FAILED", `${host}:${port} sent an answer that is not valid DNS`, { cause }));
			}
		};

		const timer = setTimeout(
			() => finish(new DiscoError("DNS_TIMEOUT", `no answer from ${host}:${port} within ${timeoutMs / 1000} s`)),
			timeoutMs,
		);
		socket.on("error", (error) => finish(new DiscoError("DNS_FAILED", `${host}:${port}: ${error.message}`)));
		socket.on("message", (reply) => {
			// Ignore packets that are not a reply to our query.
			if (reply.length >= headerBytes && reply.readUInt16BE(0) === id) finish(undefined, reply);
		});
		socket.send(packet, port, host);
	});
}

function responseCode(reply: Reply): string {
	return reply.rcode ?? "NOERROR";
}

function formatReply(name: string, type: string, { host, port }: Server, reply: Reply): string {
	const { answers = [], authorities = [], additionals = [] } = reply;
	const sections = [
		["answer", answers],
		["authority", authorities],
		["additional", additionals.filter((record) => record.type !== "OPT")],
	] as const;

	const head = `${name} ${type} @${host}:${port}: ${responseCode(reply)}, ${reply.sizeBytes} bytes, ${reply.elapsedMs.toFixed(1)} ms\n`;
	return (
		head +
		sections
			.filter(([, records]) => records.length > 0)
			.map(
				([title, records]) => `\n${title}\n${formatColumns(records.map((record) => ["", ...recordColumns(record)]))}`,
			)
			.join("")
	);
}

function recordColumns(record: Answer): readonly string[] {
	const ttl = "ttl" in record ? String(record.ttl ?? 0) : "";
	return [record.name, ttl, record.type, "data" in record ? formatRecordData(record.data) : ""];
}

function formatRecordData(data: unknown): string {
	if (typeof data === "string") return data;
	if (Array.isArray(data)) return data.map((part) => JSON.stringify(String(part))).join(" ");
	if (Buffer.isBuffer(data)) return data.toString("hex");
	return typeof data === "object" && data !== null ? Object.values(data).join(" ") : String(data);
}

/**
 * Explains for each instance why it is or is not in the answer. Other names than those of services get no explanation,
 * only a hint if the server refused the query.
 */
async function explainAnswer(
	client: Client,
	name: string,
	reply: Reply,
	{ config, width, hidden }: { readonly config: DnsConfig; readonly width: number; readonly hidden: HiddenEntries },
): Promise<string> {
	const paragraph = (text: string) => `\n${wrapText(text, { indent: "", width })}`;

	const queried = parseServiceName(name, config.domain);
	if (queried === undefined) {
		return responseCode(reply) === "REFUSED"
			? paragraph(
					`the agent resolves only names under ${config.domain}; configure recursors to forward all other names`,
				)
			: "";
	}

	const read = queried.datacenter === "" ? {} : { datacenter: queried.datacenter };
	const found = await client.health.service(queried.service, read);
	const entries = found.value;
	if (entries.length === 0) {
		// The DNS answer decides the exit code, so a missing permission only replaces the explanation.
		const missing = await hidden
			.refuse(found, named("service", queried.service), allNodes)
			.then(
				() => describeMissingService(client, queried.service, { read }).catch(fallbackOnFailure(undefined)),
				errorMessage,
			);
		return paragraph(missing ?? `no instance of "${queried.service}" is visible`);
	}

	const eligibleCount = entries.filter((entry) => exclusionReason(entry, queried.tag, config) === undefined).length;
	const answerCount = (reply.answers ?? []).filter(({ type }) => type !== "TXT").length;
	const instanceRows = entries.map(({ Service, Node }) => [
		"",
		Service.ID,
		Node.Node,
		`${Service.Address || Node.Address}:${Service.Port || 0}`,
	]);
	const reasons = entries.map((entry) =>
		oneLine(exclusionReason(entry, queried.tag, config) ?? "can be in the answer"),
	);

	const truncationNote =
		answerCount > 0 && answerCount < eligibleCount
			? paragraph(
					`the answer contains only ${answerCount} of ${eligibleCount} instances: without EDNS, an answer has at most ${config.udpAnswerLimit} records (dns_config.udp_answer_limit), chosen at random; ` +
						"duplicate addresses appear once",
				)
			: "";

	return `\ninstances of "${queried.service}"\n${formatRowsWithReasons(instanceRows, reasons, width)}${truncationNote}`;
}

/** Returns a table with a reason at the end of each row, or below the row if the line would be too long. */
function formatRowsWithReasons(
	rows: readonly (readonly string[])[],
	reasons: readonly string[],
	width: number,
): string {
	const lines = formatColumns(rows).split("\n");
	const tableWidth = lines.reduce((widest, line) => Math.max(widest, line.length), 0) + 2;
	return reasons
		.map((reason, at) =>
			tableWidth + reason.length <= width
				? `${lines[at]?.padEnd(tableWidth)}${reason}\n`
				: `${lines[at]}\n${wrapText(reason, { indent: "    ", width })}`,
		)
		.join("");
}

/**
 * Parses `[TAG.]NAME.service[.DATACENTER].DOMAIN`, or the RFC 2782 form `_NAME._TAG.service[.DATACENTER].DOMAIN`, in
 * which `_tcp` means no tag. Returns undefined for any other name.
 */
function parseServiceName(
	name: string,
	domain: string,
): { service: string; tag: string; datacenter: string } | undefined {
	const lower = name.toLowerCase().replace(/\.$/, "");
	if (!lower.endsWith(`.${domain.toLowerCase()}`)) return undefined;

	const labels = lower.slice(0, -domain.length - 1).split(".");
	const serviceIndex = labels.lastIndexOf("service");
	// "service" needs a name before it, and can be followed only by a datacenter.
	if (serviceIndex < 1 || labels.length > serviceIndex + 2) return undefined;

	const leadingLabels = labels.slice(0, serviceIndex);
	const datacenter = labels[serviceIndex + 1] ?? "";
	const [first = "", second = ""] = leadingLabels;
	if (leadingLabels.length === 2 && first.startsWith("_") && second.startsWith("_")) {
		return { service: first.slice(1), tag: second === "_tcp" ? "" : second.slice(1), datacenter };
	}
	return { service: leadingLabels.at(-1) ?? "", tag: leadingLabels.slice(0, -1).join("."), datacenter };
}

/** Returns why an instance is left out of answers, or undefined if it is included. */
function exclusionReason(
	{ Node, Service, Checks }: ServiceEntry,
	tag: string,
	{ onlyPassing }: DnsConfig,
): string | undefined {
	const failing = Checks.find(({ Status }) => Status === "critical" || (onlyPassing && Status !== "passing"));
	if (failing !== undefined) {
		const check =
			failing.ServiceID === "" ? `check "${failing.CheckID}" of its node` : `its check "${failing.CheckID}"`;
		const output = extractCause(failing.Output.trim().split("\n")[0] ?? "");
		return `left out: ${check} is ${failing.Status}${output === "" ? "" : ` (${output.slice(0, 100)})`}`;
	}

	// The agent removes the address from this tag if it is not valid for its clients.
	const ownAddress = Service.TaggedAddresses?.[containerAddressTag];
	if (ownAddress !== undefined && !ownAddress.Address)
		return `left out: its port is not published, so it can be reached only on ${Node.Node}`;

	const tags = Service.Tags ?? [];
	if (tag !== "" && !tags.some((instanceTag) => instanceTag.toLowerCase() === tag)) {
		return `left out: it has no tag "${tag}" (${tags.length === 0 ? "no tags" : tags.join(", ")})`;
	}
	return undefined;
}
