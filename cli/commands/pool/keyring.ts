import type { Client } from "../../../client/index.ts";
import { DiscoError, errorMessage } from "../../../lib/errors.ts";
import { requireArguments, simpleCommand } from "../../command.ts";
import { clientFlags, withClient } from "../../input/client-flags.ts";
import { formatFlags, jsonText, wantsJson } from "../../output/format.ts";

/** The keys of one pool in the response to `GET /v1/operator/keyring`. */
interface Keyring {
	readonly WAN: boolean;
	readonly Datacenter: string;
	readonly Segment: string;
	/** Maps a key to the number of nodes that have it. */
	readonly Keys: Readonly<Record<string, number>> | null;
	readonly PrimaryKeys: Readonly<Record<string, number>> | null;
	readonly NumNodes: number;
}

const keyringPath = "/v1/operator/keyring";

export const keyring = simpleCommand({
	usage: "[options]",
	about: `Manage the keys that encrypt gossip. To replace a key, install the new one everywhere, switch to it with -use, then remove the
old one.`,
	examples: ["disco keyring -list", "disco keyring -install $(disco keygen)"],
	flags: {
		install: { kind: "string", usage: "Install this key on every member", placeholder: "key" },
		list: { kind: "bool", usage: "Print the keys" },
		"list-primary": { kind: "bool", usage: "Print the keys in use for encryption" },
		"local-only": { kind: "bool", usage: "With -list: query only this datacenter" },
		"relay-factor": { kind: "int", usage: "Number of members that relay each response, 0 to 5" },
		remove: { kind: "string", usage: "Remove this key from every member", placeholder: "key" },
		use: { kind: "string", usage: "Use this key for encryption from now on", placeholder: "key" },
		...formatFlags,
		...clientFlags,
	},
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 0, "options only");

		const relayFactor = values["relay-factor"] ?? 0;
		if (relayFactor < 0 || relayFactor > 5)
			throw new DiscoError("FLAG_VALUE_INVALID", `option -relay-factor must be between 0 and 5 (got ${relayFactor})`);

		const keyActions = (["install", "use", "remove"] as const).filter((each) => values[each] !== undefined);
		const isListing = values.list === true || values["list-primary"] === true;
		const actionCount = keyActions.length + (values.list === true ? 1 : 0) + (values["list-primary"] === true ? 1 : 0);
		if (actionCount !== 1) {
			throw new DiscoError(
				"ARGUMENT_INVALID",
				"specify exactly one of -install, -use, -remove, -list and -list-primary",
			);
		}
		if (values["local-only"] === true && !isListing) {
			throw new DiscoError("ARGUMENT_INVALID", "-local-only can only be used with -list or -list-primary");
		}

		const query = { "relay-factor": relayFactor === 0 ? undefined : relayFactor, "local-only": values["local-only"] };
		return withClient(values, io, async (client) => {
			const [action] = keyActions;
			if (action === undefined) {
				if (wantsJson(values.format)) {
					io.stdout(jsonText(await readKeyrings(client, query)));
					return 0;
				}
				io.stdout("==> Gathering the keys ...\n");
				io.stdout(formatKeyrings(await readKeyrings(client, query), values["list-primary"] === true));
				return 0;
			}

			io.stdout(`==> ${{ install: "Installing", use: "Changing", remove: "Removing" }[action]} the key ...\n`);
			const method = { install: "POST", use: "PUT", remove: "DELETE" }[action];
			await client.call({ method, path: keyringPath, query, json: { Key: values[action] } }).catch(rethrowKeyringError);
			return 0;
		});
	},
});

/**
 * Rethrows the agent's error. If gossip is not encrypted, throws a shorter error instead, because the agent's error
 * repeats the same line for every member.
 */
function rethrowKeyringError(error: unknown): never {
	if (!/Keyring is empty/.test(errorMessage(error))) throw error;
	throw new DiscoError(
		"GOSSIP_NOT_ENCRYPTED",
		"gossip is not encrypted, so no keys exist; start every agent with -encrypt and the same key (disco keygen generates one)",
	);
}

async function readKeyrings(
	client: Client,
	query: Parameters<Client["call"]>[0]["query"],
): Promise<readonly Keyring[]> {
	const response = await client.call({ path: keyringPath, query }).catch(rethrowKeyringError);
	return JSON.parse(response.body.toString("utf8")) as readonly Keyring[];
}

/** Lists the keys of each pool, each followed by `[members that have the key/all members]`. */
function formatKeyrings(rings: readonly Keyring[], primaryOnly: boolean): string {
	return rings
		.map((ring) => {
			const pool = ring.WAN ? "WAN" : `${ring.Datacenter} (LAN)${ring.Segment === "" ? "" : ` [${ring.Segment}]`}`;
			const keys = Object.entries((primaryOnly ? ring.PrimaryKeys : ring.Keys) ?? {});
			return `\n${pool}:\n${keys.map(([key, nodeCount]) => `  ${key} [${nodeCount}/${ring.NumNodes}]\n`).join("")}`;
		})
		.join("");
}
