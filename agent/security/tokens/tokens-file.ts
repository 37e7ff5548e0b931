import { join } from "node:path";
import type { Disk } from "../../../lib/env/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import { type AgentTokenName, agentTokenNames } from "../../local/index.ts";

/** Tokens that were set through the API. A missing or empty one was never set. */
export type PersistedTokens = Readonly<Partial<Record<AgentTokenName, string>>>;

/**
 * Stores the tokens that were set through the API. It uses Consul's format, so that an agent can take over a Consul
 * data directory.
 */
export interface TokensFile {
	/** Fails with `TOKENS_FILE_INVALID`. */
	read(): Promise<PersistedTokens>;
	write(tokens: PersistedTokens): Promise<void>;
}

const fileName = "acl-tokens.json";

/** The name that Consul used for the recovery token before 1.11. */
const olderRecoveryName = "agent_master";

export function openTokensFile(dataDir: string, disk: Disk): TokensFile {
	const path = join(dataDir, fileName);
	return {
		async read() {
			const content = await disk.read(path);
			// A power cut can leave an empty file, or one full of zero bytes.
			if (content === undefined || content.every((byte) => byte === 0)) return {};
			return parse(content, path);
		},
		async write(tokens) {
			const nonEmpty = Object.fromEntries(
				agentTokenNames.flatMap((name) => (tokens[name] ? [[name, tokens[name]]] : [])),
			);
			await disk.writeAtomic(path, new TextEncoder().encode(JSON.stringify(nonEmpty)), 0o600);
		},
	};
}

/** Parses the file. Errors include its path, but never its content, which is secret. */
function parse(content: Uint8Array, path: string): PersistedTokens {
	const invalidFile = (problem: string) =>
		new DiscoError(
			"TOKENS_FILE_INVALID",
			`${path} ${problem}; correct it, or delete it and set the agent's tokens again with \`disco acl set-agent-token\``,
		);

	let value: unknown;
	try {
		value = JSON.parse(new TextDecoder().decode(content));
	} catch {
		throw invalidFile("is not JSON");
	}
	if (typeof value !== "object" || value === null || Array.isArray(value)) throw invalidFile("is not a JSON object");

	const fields = new Map(Object.entries(value));
	if (!fields.has("agent_recovery")) fields.set("agent_recovery", fields.get(olderRecoveryName) ?? "");

	return Object.fromEntries(
		agentTokenNames.map((name) => {
			const token: unknown = fields.get(name) ?? "";
			if (typeof token !== "string") throw invalidFile(`has a value for "${name}" that is not a string`);
			return [name, token];
		}),
	);
}
