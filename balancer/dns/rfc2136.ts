import { errorCode, errorMessage } from "../../lib/errors.ts";
import { delegatedObstacle, type HostProvider, type HostRecords, markName, markPrefix } from "./host-records.ts";
import {
	type DnsRecord,
	type DnsReply,
	decodeReply,
	encodeNameNotInUseCheck,
	encodeQuestion,
	encodeUpdate,
	isConclusive,
	normalizeDnsName,
	type RecordType,
	valuesIn,
} from "./message.ts";
import { isDelegation, publicNameServer, serversMax } from "./name-servers.ts";
import {
	DnsError,
	type DnsProvider,
	isWithin,
	type NameServer,
	outageError,
	type ProviderDependencies,
	ttlSeconds,
	type Zone,
} from "./provider.ts";
import { readPrimaryServer, readTsigKey } from "./rfc2136-settings.ts";
import { sendOverTcp } from "./transport.ts";
import { signMessage, verifyReply } from "./tsig.ts";

const timeoutMs = 10_000;
/** Maximum number of hosts that are read concurrently. */
const readsMax = 8;

/**
 * Creates the DNS provider that sends dynamic updates to a name server (RFC 2136). Queries are signed like updates,
 * because a server with split-horizon DNS may use the key to select its view of the zone.
 */
export function rfc2136(deps: ProviderDependencies): DnsProvider & HostProvider {
	const query = (name: string, type: RecordType | "SOA") => send(encodeQuestion(name, type), deps);
	const rejectionError = rejectionErrorFactory(deps);

	/** Returns the primary server and the zone's other name servers, all of which must receive a new record. */
	async function findNameServers(zone: string): Promise<readonly NameServer[]> {
		const primary = readPrimaryServer(deps.variables);
		const servers: NameServer[] = [{ name: primary.name, query }];

		for (const name of valuesIn(await query(zone, "NS"), zone, "NS").slice(0, serversMax)) {
			// The primary knows a server's addresses only if the server's name is inside the zone.
			const types = isWithin(name, zone) ? (["A", "AAAA"] as const) : [];
			const lookups = types.map(async (type) => valuesIn(await query(name, type), name, type));
			const addresses = (await Promise.all(lookups)).flat();

			const isPrimary = [name, ...addresses].includes(normalizeDnsName(primary.host));
			if (!isPrimary) servers.push(publicNameServer(name, deps, addresses));
		}

		return servers;
	}

	async function update(zone: Zone, remove: readonly DnsRecord[], add: readonly DnsRecord[]): Promise<void> {
		const reply = await send(encodeUpdate(zone.name, remove, add, ttlSeconds), deps);
		const all = [...remove, ...add];
		const types = [...new Set(all.map(({ type }) => type))].join(", ");
		if (reply.code !== "NOERROR")
			throw rejectionError(
				reply,
				`the update of ${all.at(-1)?.name}; check that the key is allowed to update its ${types} records`,
			);
	}

	return {
		async findZone(name) {
			// Query the SOA record of the name, and then of each parent, until a reply names the zone.
			for (let candidate = name; candidate !== ""; candidate = candidate.replace(/^[^.]*\.?/, "")) {
				const reply = await query(candidate, "SOA");

				// For an alias, the reply describes the zone of the alias's target, so continue with the parent.
				if (valuesIn(reply, candidate, "CNAME").length > 0) continue;
				if (!["NOERROR", "NXDOMAIN", "REFUSED", "NOTAUTH"].includes(reply.code))
					throw rejectionError(reply, `a query for ${candidate}`);
				if (!isConclusive(reply)) return undefined;

				const soa = [...reply.answers, ...reply.authorities].find(({ type }) => type === "SOA");
				const zone = normalizeDnsName(soa?.name ?? "");
				if (isWithin(name, zone)) return { id: zone, name: zone, servers: await findNameServers(zone) };
			}
			return undefined;
		},
		async list(_zone, name, type) {
			const reply = await query(name, type);
			if (!isConclusive(reply)) throw rejectionError(reply, `a query for ${name}, with no authoritative answer`);
			return valuesIn(reply, name, type);
		},
		async add(zone, record) {
			await update(zone, [], [record]);
			return { hasPropagated: async () => true };
		},
		remove: (zone, record) => update(zone, [record], []),
		async readHosts(zone, names) {
			const hosts: HostRecords[] = [];
			for (let at = 0; at < names.length; at += readsMax)
				hosts.push(...(await Promise.all(names.slice(at, at + readsMax).map((name) => readHost(zone, name, deps)))));
			return hosts;
		},
		changeHosts: (zone, changes) =>
			update(
				zone,
				changes.flatMap(({ remove }) => remove),
				changes.flatMap(({ add }) => add),
			),
	};
}

/** Reads a host's address records and its ownership mark (a TXT record) with individual queries. */
async function readHost(zone: Zone, name: string, deps: ProviderDependencies): Promise<HostRecords> {
	const rejectionError = rejectionErrorFactory(deps);
	const recordsIn = (reply: DnsReply, owner: string, type: RecordType) => {
		// If the reply contains an alias, its response code refers to the alias's target, so an error code does not matter.
		if (!isConclusive(reply) && valuesIn(reply, owner, "CNAME").length === 0)
			throw rejectionError(reply, `a query for ${owner}`);
		return valuesIn(reply, owner, type).map((value) => ({ name: owner, type, value }));
	};
	const read = async (owner: string, type: RecordType) =>
		recordsIn(await send(encodeQuestion(owner, type), deps), owner, type);

	const emptyHost = { name, records: [], exists: false, obstacle: undefined };
	const reply = await send(encodeQuestion(name, "A"), deps);
	if (isDelegation(reply, zone)) return { ...emptyHost, obstacle: delegatedObstacle };

	const addressRecords = [...recordsIn(reply, name, "A"), ...recordsIn(reply, name, "CNAME")];
	const marks = (await read(markName(name), "TXT")).filter(({ value }) => value.startsWith(markPrefix));
	if (reply.code === "NXDOMAIN" && addressRecords.length === 0) return { ...emptyHost, records: marks };

	const records = [...marks, ...addressRecords, ...(await read(name, "AAAA"))];
	// In two cases the name itself must exist: if it has our ownership mark, and if it has no addresses although the
	// reply was not NXDOMAIN.
	if (marks.length > 0 || records.length === 0) return { ...emptyHost, records, exists: true };

	// The addresses may come from a wildcard, so check whether the name itself exists.
	const existenceReply = await send(encodeNameNotInUseCheck(zone.name, name), deps);
	if (existenceReply.code === "YXDOMAIN") return { ...emptyHost, records, exists: true };
	if (existenceReply.code === "NOERROR") return emptyHost;
	throw rejectionError(existenceReply, `a test update; check that the key is allowed to update the zone ${zone.name}`);
}

function rejectionErrorFactory({ variables }: ProviderDependencies) {
	return ({ code }: DnsReply, subject: string) =>
		new DnsError(`${readPrimaryServer(variables).name} replied ${code} to ${subject}`);
}

/** Sends a message to the primary server, signed if a TSIG key is configured, and verifies the reply. */
async function send(unsigned: Buffer, { variables, clock }: ProviderDependencies): Promise<DnsReply> {
	const [primary, key] = [readPrimaryServer(variables), readTsigKey(variables)];
	const signed = key && { key, ...signMessage(unsigned, key, clock.nowMs()) };
	const bytes = await sendOverTcp({ ...primary, timeoutMs }, signed?.message ?? unsigned).catch((error: unknown) => {
		throw outageError(`cannot reach ${primary.name} over TCP: ${errorMessage(error) || errorCode(error)}`, clock);
	});

	try {
		const reply = decodeReply(bytes);
		if (signed === undefined || verifyReply(bytes, signed.key, signed.mac, clock.nowMs())) return reply;

		if (reply.code === "NOERROR" || reply.code === "NXDOMAIN") throw new Error("its reply is not signed");
		// Servers do not sign every rejection, so accept an unsigned error code, but discard the reply's records.
		return { code: reply.code, isAuthoritative: false, answers: [], authorities: [] };
	} catch (error) {
		throw new DnsError(
			`${primary.name}: ${error instanceof RangeError ? "its reply is incomplete" : errorMessage(error)}`,
		);
	}
}
