import { type Client, HttpStatusError, isHttpStatus } from "../../../client/index.ts";
import { formatDuration } from "../../../lib/duration.ts";
import { DiscoError } from "../../../lib/errors.ts";
import { formatColumns, oneLine } from "../../../lib/terminal/columns.ts";
import { decodeText } from "../../../lib/text/index.ts";
import { olderServersText } from "../../../protocol/api/matched-texts.ts";
import { networksOverlap, parseBannedNetwork, parseCidr } from "../../../protocol/routes/index.ts";
import { type CommandIo, requireArguments, simpleCommand } from "../../command.ts";
import { clientFlags, serverFlags, withClient } from "../../input/client-flags.ts";
import { formatFlags, jsonText, wantsJson } from "../../output/format.ts";
import { addBans, readBans, removeBans } from "./ban-store.ts";

/** Ten years. */
const durationMsMax = 3_653 * 24 * 3_600_000;
const flags = { datacenter: serverFlags.datacenter, ...clientFlags };

export const routesBan = simpleCommand({
	usage: "[options] NETWORK...",
	about: `Block an address or a network on all balancers, without a reload. Requests from banned addresses are rejected with 403. "-" reads networks from standard input, one
per line. Trusted proxies and networks wider than /8 cannot be banned.`,
	examples: [
		"disco routes ban 198.51.100.7 -for 1h",
		"disco routes ban 2001:db8:5::/48",
		"disco routes ban - < networks.txt",
	],
	flags: {
		for: { kind: "duration", usage: "Lift the ban after this time, such as 30m or 24h (default: never)" },
		...flags,
	},
	async run({ values, rest }, io) {
		const { for: forMs = Number.POSITIVE_INFINITY } = values;
		if (values.for !== undefined && (forMs <= 0 || forMs > durationMsMax))
			throw new DiscoError(
				"FLAG_VALUE_INVALID",
				"option -for must be positive and at most ten years; omit it for a permanent ban",
			);

		const networks = await readNetworks(rest, io);
		await withClient(values, io, async (client) => {
			for (const warning of await checkWithBalancers(client, networks)) io.stderr(`Warning: ${oneLine(warning)}\n`);
			await addBans(client, networks, Date.now() + forMs);
		});

		io.stdout(`Banned ${describeNetworks(networks)}${Number.isFinite(forMs) ? ` for ${formatDuration(forMs)}` : ""}\n`);
		return 0;
	},
});

export const routesUnban = simpleCommand({
	usage: "[options] NETWORK...",
	about: 'Lift the ban on an address or a network. "-" reads networks from standard input.',
	examples: ["disco routes unban 198.51.100.7"],
	flags,
	async run({ values, rest }, io) {
		const networks = new Set(await readNetworks(rest, io));
		const previouslyBanned = await withClient(values, io, async (client) => {
			const stored = await readBans(client);
			await removeBans(client, networks, stored);
			return [...stored.values()].flatMap((bans) => [...bans.keys()]);
		});

		const removed = previouslyBanned.filter((network) => networks.has(network));

		// If a single network was specified, mention another ban that overlaps it, because its clients may still be
		// blocked.
		const [singleNetwork] = networks.size === 1 ? [...networks].map(parseCidr) : [];
		const overlapping =
			singleNetwork &&
			previouslyBanned.find((network) => !networks.has(network) && networksOverlap(singleNetwork, parseCidr(network)));
		const remark = overlapping === undefined ? "" : `; ${overlapping} overlaps it and is still banned`;

		if (removed.length === 0)
			throw new DiscoError("NOT_BANNED", `no ban exists for ${describeNetworks([...networks])}${remark}`);

		io.stdout(`Lifted the ban on ${describeNetworks(removed)}${remark}\n`);
		return 0;
	},
});

export const routesBans = simpleCommand({
	usage: "[options]",
	about: "List the banned addresses and networks.",
	examples: ["disco routes bans"],
	flags: { ...formatFlags, json: { kind: "bool", usage: "Print JSON, like -format=json" }, ...flags },
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 0, "no arguments");
		const json = wantsJson(values.format) || values.json;

		const bans = [...(await withClient(values, io, readBans)).values()]
			.flatMap((keyBans) => [...keyBans])
			.sort(([a], [b]) => (a < b ? -1 : 1))
			.map(([Network, endMs]) => ({ Network, Ends: Number.isFinite(endMs) ? new Date(endMs).toISOString() : null }));

		if (json) io.stdout(jsonText(bans));
		else if (bans.length === 0) io.stdout("No client is banned.\n");
		else
			io.stdout(
				formatColumns([
					["NETWORK", "ENDS"],
					...bans.map(({ Network, Ends }) => [Network, Ends?.replace(/\.\d+/, "") ?? "never"]),
				]),
			);
		return 0;
	},
});

const describeNetworks = (networks: readonly string[]) =>
	networks.length === 1 ? networks.join() : `${networks.length} networks`;

/**
 * Reads the networks from the arguments, and from standard input for `-`. Strips comments after `#` or `;`, which
 * published blocklists often have. Error: `NETWORK_INVALID`.
 */
async function readNetworks(words: readonly string[], io: CommandIo): Promise<readonly string[]> {
	requireArguments(words, 1, Number.POSITIVE_INFINITY, "at least one NETWORK");
	const input = words.includes("-") ? decodeText(await io.stdin(), "standard input") : "";
	const all = [...words.filter((word) => word !== "-"), ...(input.replaceAll(/[#;].*/g, "").match(/\S+/g) ?? [])];
	if (all.length === 0)
		throw new DiscoError(
			"NETWORK_INVALID",
			'standard input contains no networks; with "docker exec", add -i to forward standard input',
		);
	return [...new Set(all.map(parseBannedNetwork))];
}

/**
 * Throws `BAN_REFUSED` if a network overlaps a trusted proxy, because that would block all clients behind the proxy.
 * Returns warnings about balancers that did not respond or do not support bans.
 */
async function checkWithBalancers(client: Client, networks: readonly string[]): Promise<readonly string[]> {
	const consequence = "so trusted proxies were not checked";
	// The request log also reports each balancer's trusted proxies, so query it without any entries.
	const log = await client.consumers.requests({ limit: 0 }).catch((error: unknown) => {
		// Consul and older agents cannot query the balancers. Bans still work with them, so this is not an error.
		if (isHttpStatus(error, 404) || (error instanceof HttpStatusError && error.body.includes(olderServersText)))
			return undefined;
		throw error;
	});
	if (log === undefined || log.Balancers.length === 0) return [`no balancer responded, ${consequence}`];

	const parsed = networks.map(parseCidr);
	for (const proxy of new Set(log.Balancers.flatMap(({ TrustedProxies }) => TrustedProxies))) {
		const trusted = parseCidr(proxy);
		const network = networks[parsed.findIndex((each) => networksOverlap(each, trusted))];
		if (network !== undefined)
			throw new DiscoError(
				"BAN_REFUSED",
				`cannot ban ${network}, because it overlaps the trusted proxy ${proxy}; ban the client's address instead, which you can find with: disco routes log`,
			);
	}

	return [
		...log.Silent.map((node) => `the balancer on ${node} did not respond, ${consequence} there`),
		...log.Balancers.filter(({ Bans }) => !Bans).map(
			({ Node }) => `the balancer on ${Node} ignores bans, because it runs nginx or an older template`,
		),
	];
}
